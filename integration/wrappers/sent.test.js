// The calls of sent reach the cluster before each verdict: .ci/packages node.
const assert = require('node:assert/strict')
const { test } = require('node:test')
const { Kafka } = require('kafkajs')
const { explore, withCluster } = require('minikafka')

const odd = 'é\n"\\<😀'
const orders = { topics: ['orders:1'] }

test('the findings of sent', withCluster(async (kafka) => {
  kafka.sent('orders', 'order-1')
  kafka.sent('orders', 'order-2', null)
  kafka.sent('orders', 'order-3', new Error('it has failed'))
  kafka.sent('orders', odd)
  await kafka.produce('orders', ['order-2', '{"id": "order-1"}'])
  const { findings } = await kafka.audit()
  assert.deepEqual(findings.map((f) => [f.kind, f.records[0].value]), [['lost', odd], ['reordered', 'order-1']])
  kafka.sent('orders', 'order-4')
  await assert.rejects(kafka.finishTest(), { message: /^sent.test.js:\d+: Lost: .*"order-4"/ })
}, orders))

for (const acks of [-1, 1]) {
  test(`an accepted logger beside an order with acks=${acks}`, withCluster(async (kafka) => {
    async function sendInACrash(topic, acks, value) {
      await kafka.createTopic(topic)
      const producer = new Kafka({ brokers: kafka.bootstrapServers.split(',') }).producer()
      await producer.connect()
      const accident = await kafka.accident('crash-before-replication', topic, 0)
      await producer.send({ topic, acks, messages: [{ value }] })
      await producer.disconnect()
      await accident.wait()
    }

    await kafka.accept('lost:log*')
    await sendInACrash('logs', 1, 'a line')
    await sendInACrash('orders', acks, 'order-1')
    kafka.sent('orders', 'order-1')
    assert.equal((await kafka.audit('logs')).lost.length, 1)
    if (acks === 1) await assert.rejects(kafka.finishTest(), { message: /^sent.test.js:\d+: Lost: "order-1".*accept\("lost:orders"\)/s })
  }))
}

test('many calls of sent', withCluster(async (kafka) => {
  for (let i = 0; i < 60_000; i++) kafka.sent('orders', `order-${i}`, 'it has failed')
  assert.match(String(await kafka.audit()), /Sends reported: 0 succeeded, 60000 failed/)
}))

test('sent refuses results that are no errors', withCluster((kafka) => {
  assert.throws(() => kafka.sent('orders', 'order-1', true), /the error of the send/)
  assert.throws(() => kafka.sent('orders', 'order-1', Promise.resolve()), /the error of the send/)
  assert.throws(() => kafka.sent('orders', ''), /a text that the record contains/)
}))

test('only errors excuse a loss', withCluster(async (kafka) => {
  const metadata = [{ topicName: 'orders', partition: 0, errorCode: 0, baseOffset: '0' }]
  const results = [metadata, [], { offsets: [] }, { status: 'fulfilled', value: metadata }, 3]
  const errors = [new Error('no route'), { message: 'timed out', code: -192 }, '', [{ errorCode: 6 }], { status: 'rejected' }, { error: 'refused' }]
  errors.forEach((error, i) => kafka.sent('orders', `error-${i}`, error))
  assert.match((await kafka.run('unchecked')).warnings[0], /no route/)
  results.forEach((result, i) => kafka.sent('orders', `result-${i}`, result))
  await kafka.accept('lost')
  const { findings } = await kafka.audit()
  assert.deepEqual(findings.map((f) => [f.count, f.records.at(-1).value]), [[5, 'result-4']])
}, orders))

test('an AggregateError is passed on with its last cause', withCluster(async (kafka) => {
  const tries = new AggregateError([new Error('Connection closed'), new Error('Connection pool is closed.')], 'produce failed 2 times.')
  kafka.sent('orders', 'order-1', new AggregateError([tries], 'Producing messages failed.'))
  assert.match((await kafka.run('unchecked')).warnings[0], /Producing messages failed\. \(cause: Connection pool is closed\./)
}, orders))

test('an error is passed on with its innermost cause', withCluster(async (kafka) => {
  const inner = new Error('no route')
  const outer = new Error('Failed to send '.repeat(50), { cause: new Error('retries', { cause: inner }) })
  inner.cause = outer
  kafka.sent('orders', 'order-1', outer)
  assert.match((await kafka.run('unchecked')).warnings[0], /Failed to send.* \(cause: no route\)/)
}, orders))

test('explore gets the last call of sent', () => assert.rejects(explore(async (kafka) => {
  await kafka.produce('orders', 'order-1')
  kafka.sent('orders', 'order-1')
  kafka.sent('orders', 'order-2')
}, orders), /Lost: "order-2"/))
