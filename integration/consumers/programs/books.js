// The explored test of a consumer with kafkajs. The environment says whether it remembers its ids.
const assert = require('node:assert')
const { test } = require('node:test')
const { Kafka } = require('kafkajs')
const { explore } = require('minikafka')

/** @type {{ idempotent: boolean, skip: string[] }} */
const shop = JSON.parse(process.env.MINIKAFKA_TEST_SHOP ?? '')

test('books', explore(async (kafka) => {
  const ids = ['payment-001', 'payment-002']
  for (const id of ids) await kafka.produce('payments', id)
  const consumer = new Kafka({ brokers: kafka.bootstrapServers.split(',') }).consumer({ groupId: 'books' })
  await consumer.subscribe({ topic: 'payments', fromBeginning: true })
  const booked = new Set()
  let total = 0
  await new Promise((resolve, reject) => {
    consumer.run({
      eachMessage: async ({ message }) => {
        const id = String(message.value)
        if (!booked.has(id) || !shop.idempotent) total += 100
        booked.add(id)
        if (booked.size === ids.length) resolve(undefined)
      },
    }).catch(reject)
  })
  await consumer.disconnect()
  assert.equal(total, 200, `the total is ${total}`)
}, { options: shop.skip.map((name) => `--skip=${name}`), topics: ['payments:1'], configs: { 'min.insync.replicas': 2 } }))
