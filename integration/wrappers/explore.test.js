// How the verdicts of explore reach the runner. The first example of docs/NODE.md is the test that passes.
const assert = require('node:assert')
const { execFile } = require('node:child_process')
const { test } = require('node:test')
const { promisify } = require('node:util')
const { Kafka } = require('kafkajs')
const { explore } = require('minikafka')

test('explore finds a loss, one run at a time', () => assert.rejects(explore(async (kafka) => {
  const producer = new Kafka({ brokers: kafka.bootstrapServers.split(',') }).producer()
  await producer.connect()
  await producer.send({ topic: 'orders', acks: 1, messages: [{ value: 'a book' }] })
  await producer.disconnect()
}, { topics: ['orders:1'], options: ['--fail-fast', '--parallel=2'] }), /^(?=[^]*Lost: "a book")(?=[^]*--parallel has no effect)(?=[^]*This report is partial)/))

test('--strict and its exceptions', async () => {
  const giveUp = (...options) => explore(async (kafka) => {
    const producer = new Kafka({ brokers: kafka.bootstrapServers.split(',') }).producer({ retry: { retries: 0 } })
    await producer.connect()
    await producer.send({ topic: 'heartbeats', messages: [{ value: 'alive' }] })
    const error = await producer.send({ topic: 'orders', messages: [{ value: 'order-001' }] }).then(() => null, (error) => error)
    kafka.sent('orders', 'order-001', error)
    await producer.disconnect()
  }, { topics: ['orders:1', 'heartbeats:1'], options: ['--strict', '--ignore-topic=heartbeats', '--only=leader-moves@orders/0#1', ...options] })()

  await assert.rejects(giveUp(), /--accept=unsafe[^]*--accept=undelivered/)
  await giveUp('--accept=undelivered', '--accept=unsafe')
})

test('explore says how a test ends without faults', async () => {
  const cause = new Error('broken')
  await assert.rejects(explore(() => { throw cause }), { message: /fails without faults/, cause })
  await assert.rejects(explore((_, gaveUp) => gaveUp()), /the test is skipped/)
  await assert.rejects(explore(() => new Promise(() => {}), { options: ['--timeout=10ms'] }), /was not done/)
})

test('the request log is shown apart from the error', async (t) => {
  const write = t.mock.method(process.stderr, 'write', () => true)
  const error = await explore(async (kafka) => {
    const producer = new Kafka({ brokers: kafka.bootstrapServers.split(',') }).producer()
    await producer.connect()
    await producer.disconnect()
    throw new Error('broken')
  }, { options: ['--log-level=debug'] })().catch(String)
  assert.match(error, /fails without faults/)
  assert.doesNotMatch(error, /level=DEBUG/)
  assert.match(write.mock.calls.map((call) => call.arguments[0]).join(''), /request=ApiVersions/)
})

test('a failure has the summary once, without a stack of ours', async () => {
  const context = { diagnostic: assert.fail, test: assert.fail }
  const losing = explore(async (kafka) => {
    const producer = new Kafka({ brokers: kafka.bootstrapServers.split(',') }).producer()
    await producer.connect()
    await producer.disconnect()
    kafka.sent('orders', 'a book')
  }, { topics: ['orders:1'] })
  await assert.rejects(losing(context), { stack: /Lost: "a book"[^]*\n {4}at explore$/ })
})

/** Explores a test in a process of its own. That has a preload which would fail in a worker. */
const exploreApart = (body) => promisify(execFile)(process.execPath, [
  '--eval', `require('minikafka').explore(${body}, { options: ['--timeout=1s'] })()`,
], { timeout: 300_000, killSignal: 'SIGTERM', env: { ...process.env, NODE_OPTIONS: "--import=data:text/javascript,process.chdir('.')" } })

test('a run that blocks the event loop is named, and its process ends', () => assert.rejects(exploreApart(async () => {
  for (;;) await null
}), { killed: false, stderr: /event loop has been blocked for 10s in the run without-faults/ }))

test('a process that is suspended for longer is not killed', () => assert.rejects(exploreApart(async () => {
  require('node:child_process').execSync(`sleep 3; kill -STOP ${process.pid}; sleep 12; kill -CONT ${process.pid}`) // The watchdog starts first.
  await new Promise(() => {})
}), { signal: null, stderr: /was not done after 1s/ }))
