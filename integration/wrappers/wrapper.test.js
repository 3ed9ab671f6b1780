// Tests of the installed package for Node: .ci/packages node.
const assert = require('node:assert/strict')
const { execFileSync, spawnSync } = require('node:child_process')
const { subscribe } = require('node:diagnostics_channel')
const { once } = require('node:events')
const { existsSync } = require('node:fs')
const { join } = require('node:path')
const { test } = require('node:test')
const { Kafka } = require('kafkajs')
const { Cluster, withCluster } = require('minikafka')

const odd = 'é\n"\\<😀'
const bytes = Buffer.from([255, 0])
const orders = { topics: ['orders:1'] }

test('records', withCluster(async (kafka) => {
  await kafka.createTopic('orders', 2, { replicationFactor: 2, configs: { 'max.message.bytes': 1000 } })
  assert.deepEqual((await kafka.partitions('orders')).map((p) => p.replicas.length), [2, 2])
  await kafka.produce('orders', [{ key: bytes, value: odd, headers: [{ key: 'a', value: bytes }] }, bytes, '', null], 1)
  const records = await kafka.records('orders', 1)
  assert.deepEqual(records.map((r) => r.valueBytes), [Buffer.from(odd), bytes, Buffer.alloc(0), null])
  assert.deepEqual([records[0].keyBytes, records[0].value, records[0].headers[0].valueBytes], [bytes, odd, bytes])
  assert.deepEqual(records, await kafka.run('records', 'orders'))
  await assert.rejects(kafka.produce('orders', ['x'.repeat(2000)]), /MESSAGE_TOO_LARGE/)
  assert.deepEqual(await kafka.topics(), ['orders'])
  await kafka.deleteTopic('orders')
  assert.deepEqual(await kafka.topics(), [])
}))

test('the request log continues while the event loop is blocked', () => {
  const client = async () => {
    const admin = new (require('kafkajs').Kafka)({ brokers: process.argv[1].split(',') }).admin()
    await admin.connect()
    for (let i = 0; i < 2000; i++) await admin.listGroups()
    await admin.disconnect()
  }
  const blocked = async () => {
    const kafka = await require('minikafka').Cluster.start({ brokers: 1, options: ['--log-level=debug'] })
    require('node:child_process').execFileSync(process.execPath, ['--eval', process.argv[1], kafka.bootstrapServers])
    await kafka.close()
  }
  const options = { encoding: 'utf8', maxBuffer: Infinity, timeout: 120_000 }
  const { stderr } = spawnSync(process.execPath, ['--eval', `(${blocked})()`, `(${client})()`], options)
  assert.ok(stderr.match(/request=ListGroups/g)?.length >= 2000, stderr.slice(-1000))
})

test('expect', withCluster(async (kafka) => {
  await kafka.expect('orders', [bytes, odd])
  await kafka.produce('orders', [bytes, odd])
  await kafka.requireNoLoss()
  await kafka.expect('bills', 2)
  const report = await kafka.audit()
  assert.deepEqual([report.find('missing')[0].count, report.producers[0].acknowledged], [2, 2])
  await assert.rejects(kafka.requireNoLoss(), /bills/)
  await kafka.accept('missing')
}, { topics: ['orders:1', 'bills:1'] }))

test('accident', withCluster(async (kafka) => {
  const accident = await kafka.accident('crash-before-replication', 'orders', { nth: 2, outageMs: 10 })
  await kafka.produce('orders', ['a book'])
  assert.ok(!await accident.happened())
  await kafka.produce('orders', ['a pen'], { acks: 1 })
  await accident.wait({ timeoutMs: 60_000 })
  assert.ok(await accident.happened())
  const report = await kafka.audit()
  assert.equal(report.lost[0].producer.acks, 1)
  assert.throws(() => report.find('Lost'), /choose from/)
  await assert.rejects(kafka.requireNoLoss(), /a pen/)
  const disarmed = await kafka.accident('pause', 'group:readers', { request: 'JoinGroup' })
  await disarmed.end()
  assert.ok(!await disarmed.happened())
}, orders))

test('reading again', withCluster(async (kafka) => {
  await kafka.produce('orders', ['a book', 'a pen', 'a lamp'])
  assert.deepEqual((await kafka.records('orders', { contains: 'pen' })).map((r) => r.offset), [1])
  for (const [options, offset] of [[{ to: 'end', topics: ['orders'] }, 3], [{ to: new Date(0) }, 0], [{ to: 1 }, 1], [undefined, 0]]) {
    await kafka.resetGroup('readers', options)
    assert.equal((await kafka.groups())[0].offsets[0].offset, offset)
  }
  await assert.rejects(kafka.waitGroup('readers', { timeoutMs: 100 }), /to be stable/)
  await kafka.resetGroup('readers', { to: 'end' })
  await kafka.waitGroup('readers', { caughtUp: true })
  await kafka.deleteGroup('readers')
  await kafka.emptyTopic('orders')
  assert.deepEqual([await kafka.groups(), await kafka.records('orders')], [[], []])
}, orders))

test('nodes', withCluster(async (kafka) => {
  const first = await kafka.waitLeader('orders', 0)
  await first.pause()
  await kafka.waitIsr('orders', 0, [0, 1, 2].filter((id) => id !== first.id))
  await first.crash()
  assert.deepEqual((await kafka.status()).brokers.filter((b) => b.state !== 'running').map((b) => b.id), [first.id])
  await kafka.leader('orders', 0).restart()
  await kafka.waitHealthy()
  assert.equal((await kafka.elect('orders', 0)).id, first.id)
  const added = await kafka.addBroker()
  await kafka.moveLeader('orders', 0, added)
  await kafka.moveCoordinator('readers', added)
  await kafka.moveTransactionCoordinator('copy', added)
  const moved = await Promise.all([kafka.waitLeader('orders', 0), kafka.coordinator('readers'), kafka.transactionCoordinator('copy')])
  assert.deepEqual(moved.map((b) => b.id), [3, 3, 3])
  await kafka.removeBroker(added)
  assert.deepEqual([(await kafka.status()).brokers.length, await kafka.groups(), await kafka.transactions()], [3, [], []])
}, orders))

test('faults', withCluster(async (kafka) => {
  await kafka.hold('orders', 0)
  await kafka.release('orders', 0)
  await kafka.broker(1).disconnect()
  await kafka.broker(1).disk({ slowWritesMs: 2 })
  await kafka.delay(0, 1, 0.01)
  await kafka.lose(0, 1, 0.1)
  await kafka.cut(1, kafka.controller())
  await kafka.split(1, 2)
  await kafka.broker(0).isolate()
  const status = await kafka.status()
  assert.deepEqual([status.brokers[1].disk, status.slow[0].delay_ns], [{ slow_writes_ns: 2e6 }, 1e4])
  await kafka.heal()
  const events = (await kafka.events()).map((event) => event.name)
  assert.deepEqual(['hold', 'release', 'disconnect', 'lose', 'cut', 'split', 'heal'].filter((name) => !events.includes(name)), [])
  assert.notDeepEqual(await kafka.chaos(3_600_000, 7), [])
  assert.deepEqual(await kafka.chaos(0), [])
}, orders))

test('a secure client meets a fault', withCluster(async (kafka) => {
  const config = require(join(kafka.clientFiles, 'kafkajs.json'))
  assert.ok(config.ssl && config.sasl)
  const fault = await kafka.fault({ api: 'Produce', effect: 'lose-answer', broker: [0, 1, 2], clientId: 'kafkajs', delayAnswerMs: 1 })
  const producer = new Kafka({ ...config, connectionTimeout: 30_000 }).producer()
  await producer.connect()
  await producer.send({ topic: 'orders', messages: [{ value: 'a book' }] })
  await producer.disconnect()
  await fault.wait()
  assert.deepEqual([await fault.hits(), (await kafka.audit()).duplicated.length, (await kafka.stats())[0].client_id], [1, 1, 'kafkajs'])
  await fault.remove()
}, { ...orders, users: { alice: 'secret' }, tls: true }))

test('errors', withCluster(async (kafka) => {
  await assert.rejects(kafka.broker(9).crash(), { message: /^minikafka: .*9/, stack: /wrapper.test.js:\d+/ })
  await assert.rejects(Cluster.start({ configs: { 'no.such.config': 1 } }), /no.such.config/)
  await assert.rejects(withCluster((other) => other.accident('pause', 'group:readers')), /never happened/)
}))

test('processes', { timeout: 120_000 }, async () => {
  const children = []
  subscribe('child_process', (message) => children.push(message.process))
  process.env.MINIKAFKA_CONTROL = 'shared.sock'
  const killed = await Cluster.start(), other = await Cluster.start()
  children[0].ref()
  children[0].kill('SIGKILL')
  await once(children[0], 'exit')
  await killed.close()
  await other.close()
  await other.close()
  assert.ok(!existsSync(other.clientFiles))
  execFileSync(process.execPath, ['-e', "require('minikafka').Cluster.start()"], { timeout: 60_000 }) // ends without close
})

test('versions', async (t) => {
  const kafka = await Cluster.start({ brokers: 1, kafkaVersion: '2.8' })
  t.after(() => kafka.close())
  await kafka.broker(0).shutdown()
  await kafka.broker(0).restart({ kafkaVersion: '3.9', listen: 'localhost:0' })
  assert.match(JSON.stringify(await kafka.run('events')), /speaks as Kafka 3.9 at localhost:/)
})

test('options of serve', async () => {
  for (const address of [['--listen=localhost:0'], ['--listen', 'localhost:0'], ['--listener=OUTSIDE:PLAINTEXT:localhost:0'], []]) {
    const kafka = await Cluster.start({ options: ['--broker-ids=5,6', ...address] })
    const { brokers } = await kafka.status().finally(() => kafka.close())
    assert.deepEqual(brokers.map(({ id }) => id), [5, 6])
  }
})
