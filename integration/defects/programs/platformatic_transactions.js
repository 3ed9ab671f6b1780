// A producer of @platformatic/kafka. It sends each line in a transaction of its own, and aborts that if the send fails.
const { createInterface } = require('node:readline')
const { inspect } = require('node:util')
const { Producer, stringSerializers } = require('@platformatic/kafka')

/** @param {unknown} error */
const explain = error => inspect(error, { depth: 9, breakLength: Infinity, compact: true }).replaceAll('\n', ' ')

/**
 * @param {string} bootstrap
 * @param {string} transactionalId
 * @param {boolean} isSafe adds the two values of the safe config that say that the producer has no id yet.
 */
async function main (bootstrap, transactionalId, isSafe) {
  const producer = new Producer({
    clientId: 'shop', bootstrapBrokers: bootstrap.split(','), serializers: stringSerializers, idempotent: true, transactionalId,
    retries: 30, retryDelay: 300, timeout: 60_000, ...(isSafe && { producerId: -1n, producerEpoch: -1 })
  })
  for await (const value of createInterface({ input: process.stdin })) {
    const transaction = await producer.beginTransaction()
    try {
      await transaction.send({ acks: -1, messages: [{ topic: 'orders', partition: 0, value }] })
      await transaction.commit()
      console.log('committed')
    } catch (error) {
      await transaction.abort()
      console.log('aborted:', explain(error))
    }
  }
}

if (!process.argv[2]) throw new Error('pass the addresses of the brokers')
main(process.argv[2], process.argv[3] ?? 'shop', process.argv[4] === 'safe').catch(error => console.log('failed:', explain(error)))
