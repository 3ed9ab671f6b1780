// A suite for jest. The careless shop must fail, and the careful one pass.
const { describe, expect, jest: { spyOn }, test } = require('@jest/globals')
const { Cluster, explore, withCluster } = require('minikafka')
const { openShop } = require('./shop.js')

const options = { topics: ['orders:1'], options: ['--runs=2'] }

async function sell(kafka, acks) {
  const shop = await openShop(kafka.bootstrapServers, { acks })
  await shop.sell('a book').finally(shop.close)
}

test.each([1, -1])('an order arrives with acks=%i', withCluster(async (kafka, acks) => {
  expect([1, -1]).toContain(acks)
  await sell(kafka, acks)
  await kafka.waitHealthy()
  expect((await kafka.audit()).acknowledged).toBe(1)
}, { topics: ['orders:1'] }), 600_000)

const explored = explore((kafka, gaveUp, acks) => sell(kafka, acks), options)

test.each([-1])('the careful shop, acks=%i', explored, 600_000)

test('the careless shop', () => expect(explored(1)).rejects.toThrow('Lost: "a book"'), 600_000)

test('a client of another cluster', async () => {
  const elsewhere = await Cluster.start({ topics: ['orders:1'] })
  const both = explore((kafka) => Promise.all([sell(kafka, -1), sell(elsewhere, 1)]), options)
  await expect(both().finally(() => elsewhere.close())).rejects.toThrow('writes to another cluster')
}, 600_000)

describe('concurrent tests', () => {
  test.concurrent('keep their own timeout', explore((kafka) => sell(kafka, -1), options), 600_000)
  test.concurrent('beside a short one', () => {}, 1)
})

test('the default timeout', () => expect(explore(() => new Promise(() => {}))()).rejects.toThrow('timeout of 5000 ms'))

test('a gap goes to standard error', async () => {
  const write = spyOn(process.stderr, 'write').mockImplementation(() => true)
  const oneSend = explore(async (kafka) => kafka.sent('orders', 'a book', await sell(kafka, -1).catch((error) => error)), {
    topics: ['orders:1,min.insync.replicas=2'],
    options: ['--strict', '--skip=crash-before-write,crash-before-replication,crash-before-answer,no-leader,leader-moves,too-few-replicas,pause,unclean-election'],
  })
  await oneSend()
  expect(write).toHaveBeenCalledWith(expect.stringMatching(/^jest.spec.js:\d+: Not tested: the order of orders/))
  write.mockRestore()
}, 600_000)

test('lack of time is no pass', async () => {
  const state = Object.getOwnPropertySymbols(globalThis).find((symbol) => symbol.description === 'JEST_STATE_SYMBOL')
  globalThis[state].currentlyRunningTest.timeout = 10_000 // The real timer stays far from its end.
  const slow = explore(async (kafka) => {
    await sell(kafka, -1)
    await new Promise((resolve) => setTimeout(resolve, 1000))
  }, { topics: ['orders:1,min.insync.replicas=2'] })
  await expect(slow()).rejects.toThrow(/Raise the test's timeout|needs more than its timeout/)
}, 600_000)
