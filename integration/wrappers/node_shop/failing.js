// Tests that must fail under each runner. runners.test.js starts them.
const { explore, withCluster } = require('minikafka')
const { openShop } = require('./shop.js')

const test = globalThis.test ?? require('node:test')

test('explore is awaited', async () => {
  await explore(() => { throw new Error('broken') })
})

test('withCluster is returned', () => withCluster(() => { throw new Error(['the body', 'has run'].join(' ')) }))

test('explore is dropped', () => {
  const topics = ['orders:1']
  explore(() => {}, { topics })
})

test('withCluster is dropped', async () => { withCluster(() => {}) })

test('the shop is careless', explore(async (kafka) => {
  const shop = await openShop(kafka.bootstrapServers, { acks: 1 })
  await shop.sell('a book').finally(shop.close)
}, { topics: ['orders:1'], options: ['--runs=1'] }))
