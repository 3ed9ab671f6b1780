// A microservice that emits a bill for each order, with all defaults. Plain JavaScript applies decorators by calls.
require('reflect-metadata')
const { Controller, Inject, Module } = require('@nestjs/common')
const { NestFactory } = require('@nestjs/core')
const { ClientsModule, EventPattern, Transport } = require('@nestjs/microservices')

const client = { brokers: String(process.env.KAFKA_BOOTSTRAP_SERVERS).split(',') }

class Billing {
  /** @param {any} kafka */
  constructor (kafka) { this.kafka = kafka }

  /** @param {string} order */
  bill (order) { this.kafka.emit('bills', `bill for ${order}`) }
}
Controller()(Billing)
Inject('KAFKA')(Billing, undefined, 0)
EventPattern('orders')(Billing.prototype, 'bill', Object.getOwnPropertyDescriptor(Billing.prototype, 'bill'))

class App {}
Module({
  imports: [ClientsModule.register([{ name: 'KAFKA', transport: Transport.KAFKA, options: { client, producerOnlyMode: true } }])],
  controllers: [Billing]
})(App)

NestFactory.createMicroservice(App, { transport: Transport.KAFKA, options: { client, consumer: { groupId: 'billing' } } })
  .then((/** @type {any} */ app) => app.listen())
