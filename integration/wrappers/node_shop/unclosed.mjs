// Suites for vitest that never close their clusters. runners.test.js runs them.
import { Cluster } from 'minikafka'
import { afterAll, beforeAll, test } from 'vitest'

let kafka
beforeAll(async () => {
  kafka = await Cluster.start({ topics: ['orders:1'] })
  return () => kafka.produce('orders', 'order-002') // vitest calls this after afterAll.
})
afterAll(() => kafka.produce('orders', 'order-001'))

test('the hooks flush', async () => {
  kafka.sent('orders', 'order-001')
  kafka.sent('orders', 'order-002')
  await import('minikafka')
})

test('nobody sends', () => kafka.sent('orders', 'order-003'))
