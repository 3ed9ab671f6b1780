// A strict test gives a full verdict in the usual shapes, or warns of what it has not tested.
const assert = require('node:assert')
const { randomUUID } = require('node:crypto')
const { test } = require('node:test')
const { inspect } = require('node:util')
const { Kafka } = require('kafkajs')
const { explore, withCluster } = require('minikafka')

// Two accidents show the rules that these tests break: crash-before-replication and write-refused.
const few = '--skip=crash-before-write,crash-before-answer,no-leader,leader-moves,too-few-replicas,pause,unclean-election'

/** Explores a test, and returns its diagnostics. */
async function strictly(body, ...options) {
  const diagnostics = []
  const explored = explore(body, { options: ['--strict', few, '--outage=200ms', ...options], configs: { 'min.insync.replicas': 2 } })
  await explored({ diagnostic: (text) => diagnostics.push(text) })
  return diagnostics.join('\n')
}

const connect = (kafka) => new Kafka({ brokers: kafka.bootstrapServers.split(','), retry: { retries: 300, maxRetryTime: 200 } })

async function place(kafka, { topic = 'orders', acks = -1, batches = [['order-001'], ['order-002']] } = {}) {
  const producer = connect(kafka).producer({ idempotent: acks === -1, retry: { retries: 300 } })
  await producer.connect()
  for (const ids of batches) {
    const error = await producer.send({ topic, acks, messages: ids.map((value) => ({ value })) }).then(() => null, (error) => error)
    for (const id of ids) kafka.sent(topic, id, error)
  }
  await producer.disconnect()
}

test('a pass without gaps prints nothing', async () => {
  assert.equal(await strictly((kafka) => place(kafka), '--topic=orders:1', '--fail-on=untested'), '')
})

test('one batch shows no order', async () => {
  const batch = (kafka) => place(kafka, { batches: [['order-001', 'order-002']] })
  assert.match(await strictly(batch, '--topic=orders:1'), /^Not tested: the order of orders, because .* one request.*$/)
  await assert.rejects(strictly(batch, '--topic=orders:1', '--fail-on=untested'), /Not tested: the order of orders/)
})

test('a random topic gets accidents and a replay', async () => {
  const careless = async (kafka) => {
    const topic = `orders-${randomUUID()}`
    await kafka.createTopic(topic)
    await place(kafka, { topic, acks: 1 })
  }
  const failure = await strictly(careless).catch(String)
  assert.match(failure, /Lost: [^]*MINIKAFKA_ONLY=/)
  await assert.rejects(strictly(careless, `--only=${/MINIKAFKA_ONLY=(\S+)/.exec(failure)[1]}`), /Lost: [^]*1 run with/)
})

test('a deleted topic is judged by its settings', () => assert.rejects(strictly(async (kafka) => {
  await place(kafka)
  await kafka.deleteTopic('orders')
}, '--topic=orders:1,min.insync.replicas=1'), /Unsafe: orders/))

test('the topic of the application', async () => {
  const createWithOneReplica = async (kafka) => {
    const admin = connect(kafka).admin()
    await admin.createTopics({ topics: [{ topic: 'orders', numPartitions: 1, replicationFactor: 1 }] })
    await admin.disconnect()
    await place(kafka)
  }
  await assert.rejects(strictly(createWithOneReplica), /Unsafe: orders has replication factor 1/)
  await assert.rejects(strictly(createWithOneReplica, '--topic=orders:1'), /Unsafe: orders would have replication factor 1/)
})

test('a reader that starts before the sends runs only in the first run', async () => {
  const read = []
  await strictly(async (kafka) => {
    const consumer = connect(kafka).consumer({ groupId: 'test', maxWaitTimeInMs: 100 })
    const allRead = new Promise((resolve) => consumer.on(consumer.events.END_BATCH_PROCESS, () => read.length >= 2 && resolve()))
    if (kafka.firstRun) {
      await consumer.subscribe({ topic: 'orders', fromBeginning: true })
      await consumer.run({ eachMessage: async ({ message }) => { read.push(String(message.value)) } })
    }
    await place(kafka)
    if (!kafka.firstRun) return
    await allRead
    await consumer.disconnect()
  }, '--topic=orders:1', '--fail-on=untested')
  assert.deepEqual(read, ['order-001', 'order-002'])
})

test('a helper that calls sent again after firstRun fails, unless it was started before', async () => {
  const late = { batches: [['order-003']] }
  await assert.rejects(strictly(async (kafka) => {
    await place(kafka)
    if (kafka.firstRun) await place(kafka, late)
  }, '--topic=orders:1'), /only the first run calls sent for orders/)

  assert.match(await strictly(async (kafka) => {
    let lastsLonger
    const background = new Promise((resolve) => { lastsLonger = resolve }).then((does) => does && place(kafka, late))
    await place(kafka)
    lastsLonger(kafka.firstRun)
    await background
  }, '--topic=orders:1'), /Not tested: the last sends to orders/)
})

test('firstRun is true outside explore', withCluster((kafka) => assert.equal(kafka.firstRun, true)))

test('the command knows whether the test has asked for firstRun', async () => {
  await assert.rejects(strictly((kafka) => kafka.firstRun && place(kafka), '--topic=orders:1'), /Move the line with firstRun/)
  await assert.rejects(strictly(async (kafka) => {
    inspect([kafka, { ...kafka }, JSON.stringify(kafka)])
    await place(kafka)
    assert.equal((await kafka.records('orders')).length, 2)
  }, '--topic=orders:1'), /Add `if \(!kafka.firstRun/)
})
