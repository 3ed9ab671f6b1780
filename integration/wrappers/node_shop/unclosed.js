// A suite for jest that never closes its cluster. runners.test.js runs it.
const { afterAll, beforeAll, test } = require('@jest/globals')
const { Cluster } = require('minikafka')

let kafka
beforeAll(async () => { kafka = await Cluster.start({ topics: ['orders:1'] }) })
afterAll(() => kafka.produce('orders', 'order-001'))

test('the hooks flush', () => kafka.sent('orders', 'order-001'))

test('nobody sends', () => kafka.sent('orders', 'order-002'))
