// What the first tests of a user meet in the package for Node: .ci/packages node.
const assert = require('node:assert/strict')
const { test } = require('node:test')
const { withCluster } = require('minikafka')

/** Returns a function that returns what was printed with console.warn since its last call. */
function warnings(t) {
  const said = []
  t.mock.method(console, 'warn', (text) => said.push(text))
  return () => said.splice(0).join('\n')
}

test('too few replicas', withCluster({ brokers: 3 }, async (kafka) => {
  await kafka.createTopic('orders', { numPartitions: 1, replicas: 3, config: { 'min.insync.replicas': 2 } })
  for (const follower of await kafka.followers('orders', 0)) await follower.stop()
  await kafka.waitIsr('orders', 0, kafka.leader('orders', 0))
  await assert.rejects(kafka.produce('orders', 'a book'), /NOT_ENOUGH_REPLICAS/)
}))

test('an unclean election', withCluster(async (kafka) => {
  const leader = await kafka.waitLeader('orders', 0), [follower] = await kafka.followers('orders', 0)
  await follower.stop()
  await kafka.waitIsr('orders', 0, [leader])
  await kafka.produce('orders', 'a book')
  await leader.crash()
  await follower.start()
  await assert.rejects(kafka.elect('orders', 0), /unclean.leader.election.enable=true/)
  assert.equal((await kafka.partition('orders', 0)).leader, -1)
  await kafka.setTopicConfig('orders', { 'unclean.leader.election.enable': true })
  assert.equal((await kafka.waitLeader('orders', 0)).id, follower.id)
  assert.equal((await kafka.audit()).lost.length, 1)
}, { brokers: 2, topics: { orders: 1 } }))

test('the leader before and after an election', withCluster(async (kafka) => {
  assert.equal((await kafka.leader('bills', 0)).id, -1)
  const old = await kafka.leader('orders', 0)
  assert.equal(old.id, (await kafka.partition('orders', 0)).leader)
  await old.crash()
  const next = await kafka.waitLeader('orders', 0)
  assert.notEqual(next.id, old.id)
  assert.equal((await kafka.leader('orders', 0)).id, next.id)
}, { topics: 'orders' }))

test('committed offsets', withCluster(async (kafka) => {
  await kafka.produce('orders', ['a', 'b'], 1)
  assert.equal(await kafka.committedOffset('readers', 'orders', 1), -1)
  await kafka.resetGroup('readers', { to: 'end', topics: ['orders/1'] })
  assert.equal(await kafka.committedOffset('readers', 'orders', 0), -1)
  assert.equal(await kafka.committedOffset('readers', 'orders', 1), 2)
  await assert.rejects(kafka.committedOffset('readers', 'orders'), /the partition is missing/)
}, { topics: { orders: 2 } }))

test('single records', withCluster(async (kafka) => {
  await kafka.createTopic('orders', 1, 2)
  assert.equal((await kafka.partition('orders', 0)).replicas.length, 2)
  await kafka.expect('orders', 'a', 'b')
  await kafka.produce('orders', 'a')
  await kafka.produce('orders', { value: 'b', headers: { source: 'shop' } })
  assert.deepEqual((await kafka.records('orders'))[1].headers, [{ key: 'source', value: 'shop' }])
}))

test('wrong arguments are named', withCluster(async (kafka) => {
  await assert.rejects(kafka.produce('orders', 'a', 'b'), /'b' in the place of a partition/)
  await assert.rejects(kafka.produce('orders', 0, ['a']), /the partition comes after/)
  await assert.rejects(kafka.produce('orders', [{ id: 1 }]), /JSON.stringify/)
  await assert.rejects(kafka.produce({ topic: 'orders', messages: [] }), /the records are missing/)
  await assert.rejects(kafka.createTopic({ topic: 'bills' }), /in the place of a text/)
  await assert.rejects(kafka.waitLeader('orders'), /write TOPIC\/PARTITION/)
  await assert.rejects(kafka.waitIsr('orders', 0, [kafka.waitLeader('orders', 0)]), /await it first/)
  await assert.rejects(kafka.fault({ api: 'Produce', times: 2 }), /unknown flag: --times/)
  await assert.rejects(kafka.waitIsr('orders', 0, [0], { timeout: 50 }), /timed out/)
  assert.deepEqual(await kafka.records('orders'), [])
}, { topics: 'orders' }))

test('an unknown option is refused', async () => {
  await assert.rejects(withCluster(() => {}, { config: {} }), /unknown option 'config': choose from .*configs/)
})

test('the end of a test', async (t) => {
  const said = warnings(t)
  await assert.rejects(withCluster((kafka) => kafka.expect('orders', 'a book'), { topics: 'orders' }), /first.test.js:\d+: Missing: "a book"/)
  await assert.rejects(withCluster((kafka) => kafka.expect('orders', 1).then(() => kafka.audit())), /call accept\("lost:orders"\)/)
  await withCluster((kafka) => kafka.expect('orders', 1).then(() => kafka.accept('lost')))()
  assert.equal(said(), '')
  const misspelt = (kafka) => kafka.fault({ topic: 'ordres', effect: 'lose-answer' })
  await assert.rejects(withCluster((kafka) => misspelt(kafka).then(() => kafka.requireNoLoss())), /ordres.*never matched/)
  assert.match(said(), /has seen no records/)
  await withCluster((kafka) => misspelt(kafka).then((fault) => fault.hits()))()
})
