// @platformatic/kafka with the settings of its safe config, and with one of the habits of calls.js as its argument.
const { Producer, stringSerializers } = require('@platformatic/kafka')
const { brokers, habit, serve } = require('./calls')

const transacts = habit === 'transactions'
const producer = new Producer({
  clientId: 'shop',
  bootstrapBrokers: brokers,
  serializers: stringSerializers,
  idempotent: true,
  retries: 300,
  retryDelay: 1000,
  timeout: 60000,
  ...(transacts && { transactionalId: 'shop' })
})

/** @param {import('./calls').Message[]} messages */
async function transact (messages) {
  const transaction = await producer.beginTransaction()
  try {
    await transaction.send({ acks: -1, messages })
    await transaction.commit()
  } catch (e) {
    await transaction.abort()
    throw e
  }
}

async function main () {
  await serve(transacts ? transact : messages => producer.send({ acks: -1, messages }))
  await producer.close()
}

void main()
