// kafkajs with safe settings: produce|transact|consume BOOTSTRAP.
const { createInterface } = require('node:readline')
const { runInNewContext } = require('node:vm')
const { Kafka } = require('kafkajs')

const [mode, bootstrap] = process.argv.slice(2)
const { ACKS, ANY_PARTITION, NO_FLUSH, ONE_KEY, OVERLAP, RETRIES, SETTINGS, TIMEOUT_MS } = process.env
// With settings, as the audit's advice prints them, the producer has no others, and its records are an hour old.
const given = { client: { clientId: 'shop' }, producer: {}, send: { acks: Number(ACKS ?? -1) } }
runInNewContext(SETTINGS ?? '', {
  Kafka: function (options) { Object.assign(given.client, options) },
  producer: options => Object.assign(given.producer, options),
  send: options => Object.assign(given.send, options)
})
const kafka = new Kafka({
  ...(TIMEOUT_MS && { requestTimeout: Number(TIMEOUT_MS), enforceRequestTimeout: true }),
  brokers: bootstrap.split(','),
  ...(SETTINGS ? given.client : { retry: { initialRetryTime: 50, maxRetryTime: 50, retries: 2000 } }),
  logCreator: () => entry => console.error(entry.label, entry.namespace, JSON.stringify(entry.log))
})

const record = line => {
  const [partition, value, key] = line.split(' ')
  return { ...(!ANY_PARTITION && { partition: Number(partition) }), key, value, ...(SETTINGS && { timestamp: String(Date.now() - 3600_000) }) }
}

// The time that kafkajs needs for a send grows with the square of its records, so 100,000 of them block it for minutes.
const LARGEST_SEND = 5000

// One request at a time, as kafkajs demands for idempotence. Records that come meanwhile are sent together, or with
// OVERLAP at once. With ONE_KEY, only those that share a key are sent together.
async function produce () {
  const usual = ACKS ? { retry: { retries: Number(RETRIES) } } : { idempotent: true, maxInFlightRequests: 1 }
  const producer = kafka.producer(SETTINGS ? given.producer : usual)
  await producer.connect()
  let waiting = []
  let sending = Promise.resolve()
  const send = async () => {
    const [first] = waiting
    const together = m => !ONE_KEY || m === first || (m.key !== undefined && m.key === first.key)
    const messages = waiting.filter(together).slice(0, LARGEST_SEND)
    const taken = new Set(messages)
    waiting = waiting.filter(m => !taken.has(m))
    if (messages.length === 0) return
    let outcome = 'delivered'
    try {
      const responses = await producer.send({ topic: 'orders', ...given.send, messages })
      for (const { partition, value } of messages) {
        const lacksResponse = !ANY_PARTITION && given.send.acks !== 0 && !responses.some(r => r.partition === partition)
        if (lacksResponse) console.error(`send() has resolved without a response for record ${value}.`)
      }
    } catch (e) {
      outcome = `failed: ${e}`
    }
    for (const { value } of messages) console.log(value, outcome)
  }
  for await (const line of createInterface({ input: process.stdin })) {
    waiting.push(record(line))
    if (NO_FLUSH) continue
    sending = OVERLAP ? Promise.all([sending, send()]) : sending.then(send)
  }
  if (NO_FLUSH) await Promise.all([send(), producer.disconnect()])
  await sending
  await producer.disconnect()
}

// Sends each record in a transaction of its own, until it is committed.
async function transact () {
  const producer = kafka.producer({ transactionalId: 'writer', ...(SETTINGS ? given.producer : { idempotent: true, maxInFlightRequests: 1 }) })
  await producer.connect()
  for await (const line of createInterface({ input: process.stdin })) {
    const message = record(line)
    for (let committed = false; !committed;) {
      const transaction = await producer.transaction()
      try {
        await transaction.send({ topic: 'orders', acks: -1, messages: [message] })
        await transaction.commit()
        committed = true
      } catch (e) {
        console.error('aborting', message.value, e)
        await transaction.abort()
      }
    }
    console.log(message.value, 'delivered')
  }
  await producer.disconnect()
}

async function consume () {
  const consumer = kafka.consumer({ groupId: 'readers', ...(!SETTINGS && { heartbeatInterval: 50, maxWaitTimeInMs: 50 }) })
  await consumer.connect()
  await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
  await consumer.run({ eachMessage: async ({ message }) => console.log(message.value.toString()) }) // commits by itself
  process.stdin.resume()
  await new Promise(resolve => process.stdin.on('end', resolve))
  await consumer.disconnect()
}

void { produce, transact, consume }[mode]()
