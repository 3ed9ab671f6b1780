// A producer of @platformatic/kafka. It sends each line in a transaction of its own, and aborts that if the send fails.
const { createInterface } = require('node:readline')
const { inspect } = require('node:util')
const { Producer, stringSerializers } = require('@platformatic/kafka')

/** @param {string} bootstrap */
async function main (bootstrap) {
  const producer = new Producer({
    clientId: 'shop', bootstrapBrokers: bootstrap.split(','), serializers: stringSerializers, idempotent: true, transactionalId: 'shop',
    retries: 30, retryDelay: 300, timeout: 60_000
  })
  for await (const value of createInterface({ input: process.stdin })) {
    const transaction = await producer.beginTransaction()
    try {
      await transaction.send({ acks: -1, messages: [{ topic: 'orders', partition: 0, value }] })
      await transaction.commit()
      console.log('committed')
    } catch (error) {
      await transaction.abort()
      console.log('aborted:', inspect(error, { depth: 9, breakLength: Infinity, compact: true }).replaceAll('\n', ' '))
    }
  }
}

if (!process.argv[2]) throw new Error('pass the addresses of the brokers')
main(process.argv[2])
