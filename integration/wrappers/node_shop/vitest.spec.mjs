// A suite for vitest, whose clients come from fixtures. The careless shop must fail, and the careful one pass.
import { expect, test as base } from 'vitest'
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
