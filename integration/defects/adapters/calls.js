// This is the part of an adapter for minikafka test-producer that kafkajs.js and platformatic.js share.
const { createInterface } = require('node:readline')

/** @typedef {{ topic: string, key: string, value: string }} Message */

if (!process.env.KAFKA_BOOTSTRAP_SERVERS) throw new Error('set KAFKA_BOOTSTRAP_SERVERS')
const brokers = process.env.KAFKA_BOOTSTRAP_SERVERS.split(',')
const habit = process.argv[2]

/**
 * Passes the records of each line to send, and prints their results. With the habits "batches" and "transactions", it awaits
 * each call. With "overlapping-batches" it does not, and with "overlapping" each record also gets a call of its own.
 * @param {(messages: Message[]) => Promise<unknown>} send
 */
async function serve (send) {
  /** @param {Message[]} messages */
  async function call (messages) {
    const outcome = await send(messages).then(() => 'delivered', e => `failed: ${[e, ...(e.errors ?? [])].join('; ')}`)
    for (const { value } of messages) console.log(value, outcome)
  }

  console.log('started')
  const calls = []
  for await (const line of createInterface({ input: process.stdin })) {
    const messages = line.split(' ').map(record => {
      const [key, value] = record.split(':')
      return { topic: 'orders', key, value }
    })
    if (habit === 'overlapping') calls.push(...messages.map(m => call([m])))
    else if (habit === 'overlapping-batches') calls.push(call(messages))
    else await call(messages)
  }
  await Promise.all(calls)
}

module.exports = { brokers, habit, serve }
