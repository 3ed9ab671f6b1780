// This is the part of an adapter for minikafka test-producer that kafkajs.js and platformatic.js share.
const { createInterface } = require('node:readline')

/** @typedef {{ topic: string, key: string, value: string }} Message */

if (!process.env.KAFKA_BOOTSTRAP_SERVERS) throw new Error('set KAFKA_BOOTSTRAP_SERVERS')
const brokers = process.env.KAFKA_BOOTSTRAP_SERVERS.split(',')
const habit = process.argv[2]

/**
 * Passes the records of each line to send, and prints their results. It awaits each call, unless the habit is "overlapping".
 * @param {(messages: Message[]) => Promise<unknown>} send
 */
async function serve (send) {
  console.log('started')
  const calls = []
  for await (const line of createInterface({ input: process.stdin })) {
    const messages = line.split(' ').map(record => {
      const [key, value] = record.split(':')
      return { topic: 'orders', key, value }
    })
    const result = send(messages).then(() => 'delivered', e => `failed: ${[e, ...(e.errors ?? [])].join('; ')}`)
    const call = result.then(outcome => messages.forEach(m => console.log(m.value, outcome)))
    calls.push(call)
    if (habit !== 'overlapping') await call
  }
  await Promise.all(calls)
}

module.exports = { brokers, habit, serve }
