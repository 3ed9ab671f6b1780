// A suite for vitest, whose clients come from fixtures. The careless shop must fail, and the careful one pass.
import { beforeEach, describe, expect, test as base, vi } from 'vitest'
import { Cluster, explore, withCluster } from 'minikafka'
import { openShop } from './shop.js'

const options = { topics: ['orders:1'], options: ['--runs=2'] }

const test = base.extend({
  item: 'a book',
  topic: 'orders:1',
  sell: ({ item }, use) => use(async (kafka, acks) => {
    const shop = await openShop(kafka.bootstrapServers, { acks })
    await shop.sell(item).finally(shop.close)
  }),
  elsewhere: async ({ topic }, use) => {
    const cluster = await Cluster.start({ topics: [topic] })
    await use(cluster)
    await cluster.close()
  },
})

test('an order arrives', withCluster(async (kafka, { sell, item }) => {
  await sell(kafka, -1)
  expect((await kafka.records('orders')).map((record) => record.value)).toEqual([item])
}, { topics: ['orders:1'] }), 600_000)

test.each([[1, 2]])('a row of each', withCluster((kafka, ...row) => expect(row).toEqual([1, 2])), 600_000)

test.for([-1])('the careful shop, acks=%i', { timeout: 600_000 }, explore((kafka, gaveUp, acks, { sell }) => sell(kafka, acks), options))

test('the careless shop', ({ sell }) => expect(explore((kafka) => sell(kafka, 1), options)()).rejects.toThrow('Lost: "a book"'), 600_000)

test('a client of another cluster', async ({ sell, elsewhere }) => {
  const explored = explore((kafka) => Promise.all([sell(kafka, -1), sell(elsewhere, 1)]), options)
  await expect(explored()).rejects.toThrow('writes to another cluster')
}, 600_000)

test('the default timeout', () => expect(explore(() => new Promise(() => {}))()).rejects.toThrow('timeout of 5000 ms'))

test.for([0, 600_000])('extra runs need time, of which %i ms are spent', { timeout: 600_000 }, async (spentMs, { sell, task }) => {
  task.result.startTime -= spentMs // The real timer stays far from its end.
  const lines = []
  const explored = explore(async (kafka) => kafka.sent('orders', 'a book', await sell(kafka, -1).catch((error) => error)), {
    topics: ['orders:1,min.insync.replicas=2'],
    options: ['--strict', '--outage=100ms', '--accept=undelivered', '--skip=write-refused,leader-moves,too-few-replicas,pause,unclean-election'],
  })
  await explored({ diagnostic: (line) => lines.push(line) })
  expect(lines.join().includes('Not tested: the accident unnoticed-crash')).toBe(spentMs > 0)
})

base('a later try reckons with the setup of the first', { timeout: 600_000, repeats: 1 }, async ({ task }) => {
  if (!task.result.repeatCount) task.result.startTime -= 600_000 // as after a slow setup in this function
  const lines = []
  await explore(async (kafka) => {
    const shop = await openShop(kafka.bootstrapServers, { acks: -1 })
    kafka.sent('orders', 'a book', await shop.sell('a book').then(() => null, (error) => error).finally(shop.close))
  }, {
    topics: ['orders:1,min.insync.replicas=2'],
    options: ['--strict', '--outage=100ms', '--accept=undelivered', '--skip=write-refused,leader-moves,too-few-replicas,pause,unclean-election'],
  })({ diagnostic: (line) => lines.push(line) })
  expect(lines.join()).toContain('Not tested: the accident unnoticed-crash')
})

describe('each try has the whole timeout', () => {
  const oneOrder = explore(async (kafka) => {
    const shop = await openShop(kafka.bootstrapServers, { acks: -1 })
    kafka.sent('orders', 'a book', await shop.sell('a book').then(() => null, (error) => error).finally(shop.close))
  }, {
    topics: ['orders:1,min.insync.replicas=2'],
    options: ['--strict', '--outage=100ms', '--accept=undelivered', '--skip=write-refused,leader-moves,too-few-replicas,pause,unclean-election'],
  })
  beforeEach(({ task }) => {
    task.result.startTime -= 600_000 // as after a slow hook, or a slow first try
    const write = vi.spyOn(process.stderr, 'write').mockImplementation(() => true)
    return () => {
      const lines = write.mock.calls.join()
      write.mockRestore()
      expect(lines).not.toContain('unnoticed-crash')
    }
  })

  base('after a hook', { timeout: 600_000 }, oneOrder)
  base('in a retry', { timeout: 600_000, retry: 1 }, async ({ task }) => {
    expect(task.result.retryCount).toBe(1)
    await oneOrder()
  })
})
