// @platformatic/kafka with safe settings: produce|transact|consume BOOTSTRAP.
const { once } = require('node:events')
const { createInterface } = require('node:readline')
const { runInNewContext } = require('node:vm')
const { Consumer, ProduceAcks, Producer, stringDeserializers, stringSerializers } = require('@platformatic/kafka')

const [mode, bootstrap] = process.argv.slice(2)
const { ACKS, ANY_PARTITION, NO_FLUSH, ONE_KEY, RETRIES, SETTINGS, TIMEOUT_MS } = process.env
// With settings, as the audit's advice prints them, the producer has no others, and its records are an hour old.
const given = { producer: { clientId: mode, bootstrapBrokers: bootstrap.split(',') }, send: { acks: Number(ACKS ?? -1) } }
runInNewContext(SETTINGS ?? '', {
  ProduceAcks,
  Producer: function (options) { Object.assign(given.producer, options) },
  send: options => Object.assign(given.send, options)
})
const explain = e => [e, ...(e.errors ?? [])].join('; ').replaceAll('\n', ' ')

const config = {
  clientId: mode,
  bootstrapBrokers: bootstrap.split(','),
  retries: Number(RETRIES ?? 2000),
  ...(TIMEOUT_MS && { requestTimeout: Number(TIMEOUT_MS), timeout: Number(TIMEOUT_MS) }),
  retryDelay: (_client, operation, _attempt, _retries, error) => {
    console.error(operation, explain(error))
    return 50
  }
}

const record = line => {
  const [partition, value, key] = line.split(' ')
  return { topic: 'orders', ...(!ANY_PARTITION && { partition: Number(partition) }), key, value, ...(SETTINGS && { timestamp: BigInt(Date.now() - 3600_000) }) }
}

// One request at a time. Records that come meanwhile are sent together, or with ONE_KEY only those that share a key.
async function produce () {
  const options = SETTINGS ? given.producer : { ...config, idempotent: !ACKS }
  const producer = new Producer({ ...options, serializers: stringSerializers })
  let waiting = []
  let sending = Promise.resolve()
  const send = async () => {
    const [first] = waiting
    const together = m => !ONE_KEY || m === first || (m.key !== undefined && m.key === first.key)
    const messages = waiting.filter(together)
    waiting = waiting.filter(m => !together(m))
    if (messages.length === 0) return
    let outcome = 'delivered'
    try {
      await producer.send({ ...given.send, messages })
    } catch (e) {
      outcome = `failed: ${explain(e)}`
    }
    for (const { value } of messages) console.log(value, outcome)
  }
  for await (const line of createInterface({ input: process.stdin })) {
    waiting.push(record(line))
    if (NO_FLUSH) continue
    sending = sending.then(send)
  }
  if (NO_FLUSH) await Promise.all([send(), producer.close()])
  await sending
  await producer.close()
}

// Sends each record in a transaction of its own, until it is committed.
async function transact () {
  const options = SETTINGS ? given.producer : { ...config, idempotent: true, producerId: -1n, producerEpoch: -1 }
  const connect = () => new Producer({ ...options, transactionalId: 'writer', serializers: stringSerializers })
  let producer = connect()
  for await (const line of createInterface({ input: process.stdin })) {
    const message = record(line)
    for (let committed = false; !committed;) {
      const transaction = await producer.beginTransaction()
      try {
        await transaction.send({ acks: -1, messages: [message] })
        await transaction.commit()
        committed = true
      } catch (e) {
        console.error('aborting', message.value, explain(e))
        await transaction.abort()
        await producer.close()
        producer = connect()
      }
    }
    console.log(message.value, 'delivered')
  }
  await producer.close()
}

async function consume () {
  const options = SETTINGS ? given.producer : { ...config, heartbeatInterval: 50, maxWaitTime: 50, autocommit: false }
  let consumer
  let hasEnded = false
  process.stdin.resume().on('end', async () => {
    hasEnded = true
    if (SETTINGS) await consumer.close(true) // The report card does not wait for the consumer to leave its group.
    process.exit()
  })
  while (true) {
    consumer = new Consumer({ ...options, groupId: 'readers', deserializers: stringDeserializers })
    try {
      const stream = await consumer.consume({ topics: ['orders'], mode: 'committed', fallbackMode: 'earliest' })
      stream.on('data', message => {
        console.log(message.value)
        if (SETTINGS) return
        message.commit().catch(e => console.error(explain(e))) // autocommit commits records that were not read yet
      })
      await once(stream, 'close') // throws an error of the stream
    } catch (e) {
      console.error(explain(e))
    }
    if (hasEnded) return
    await consumer.close(true)
  }
}

void { produce, transact, consume }[mode]()
