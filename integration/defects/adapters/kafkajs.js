// kafkajs with the settings of its safe config, and with one of the habits of calls.js as its argument.
const { Kafka, logLevel } = require('kafkajs')
const { brokers, habit, serve } = require('./calls')

const transacts = habit === 'transactions'
const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING, retry: { retries: 300, maxRetryTime: 1000 } })
const producer = kafka.producer({ idempotent: true, retry: { retries: 300 }, ...(transacts && { transactionalId: 'shop' }) })

/** @param {import('./calls').Message[]} messages */
async function transact (messages) {
  const transaction = await producer.transaction()
  try {
    await transaction.send({ topic: 'orders', messages })
    await transaction.commit()
  } catch (e) {
    await transaction.abort()
    throw e
  }
}

async function main () {
  await producer.connect()
  await serve(transacts ? transact : messages => producer.send({ topic: 'orders', messages }))
  await producer.disconnect()
}

void main()
