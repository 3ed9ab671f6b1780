// Pairs on @platformatic/kafka. The first argument names one, and a second argument, careful, removes its mistake.
const { createServer } = require('node:http')
const { Producer, stringSerializers } = require('@platformatic/kafka')

const careful = process.argv.includes('careful')
const bootstrapBrokers = String(process.env.KAFKA_BOOTSTRAP_SERVERS).split(',')

/** @type {Record<string, () => void>} */
const pairs = {
  // Mistake: the service answers while the record is still in its memory.
  answers_first () {
    const producer = new Producer({ clientId: 'shop', bootstrapBrokers, idempotent: true, serializers: stringSerializers })
    createServer(async (request, response) => {
      const sent = producer.send({ messages: [{ topic: 'orders', value: request.url }] }).catch((/** @type {Error} */ error) => {
        console.error(error.message)
        response.statusCode = 503
      })
      if (careful) await sent
      response.end()
    }).listen(Number(process.env.MINIKAFKA_PORT), '127.0.0.1')
  }
}

pairs[process.argv[2]]()
