// @platformatic/kafka with most settings of its safe config, and with one of the habits of calls.js as its argument.
// The habit "new-producers" is like "transactions", but replaces the producer after a failure.
const { Producer, stringSerializers } = require('@platformatic/kafka')
const { brokers, habit, serve } = require('./calls')

const transacts = habit === 'transactions' || habit === 'new-producers'
const connect = () => new Producer({
  clientId: 'shop',
  bootstrapBrokers: brokers,
  serializers: stringSerializers,
  idempotent: true,
  retries: 300,
  retryDelay: 1000,
  timeout: 60000,
  ...(transacts && { transactionalId: 'shop' })
})
let producer = connect()

/** @param {import('./calls').Message[]} messages */
async function transact (messages) {
  const transaction = await producer.beginTransaction()
  try {
    await transaction.send({ acks: -1, messages })
    await transaction.commit()
  } catch (e) {
    await transaction.abort()
    if (habit === 'new-producers') {
      await producer.close()
      producer = connect()
    }
    throw e
  }
}

async function main () {
  await serve(transacts ? transact : messages => producer.send({ acks: -1, messages }))
  await producer.close()
}

void main()
