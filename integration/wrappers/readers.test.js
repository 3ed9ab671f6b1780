// A real consumer reads what the cluster has produced, and the cluster shows its commit.
const assert = require('node:assert')
const { test } = require('node:test')
const { Kafka } = require('kafkajs')
const { withCluster } = require('minikafka')

test('a commit survives a crash', withCluster(async (kafka) => {
  await kafka.createTopic('orders')
  await kafka.produce('orders', 'a book')
  const consumer = new Kafka({ brokers: kafka.bootstrapServers.split(',') }).consumer({ groupId: 'readers', maxWaitTimeInMs: 100 })
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })

  const values = []
  const committed = new Promise((resolve) => consumer.on(consumer.events.COMMIT_OFFSETS, resolve))
  await consumer.run({ eachMessage: async ({ message }) => { values.push(String(message.value)) } })
  await committed
  await consumer.disconnect()
  assert.deepEqual(values, ['a book'])

  await (await kafka.coordinator('readers')).crash()
  await kafka.coordinator('readers') // waits for the next one
  assert.equal(await kafka.committedOffset('readers', 'orders', 0), 1)
}))
