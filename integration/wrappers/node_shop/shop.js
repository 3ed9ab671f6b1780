// A shop that sends its orders to Kafka.
const { Kafka } = require('kafkajs')

/**
 * @param {string} bootstrapServers
 * @param {{ acks: number }} settings
 */
async function openShop(bootstrapServers, { acks }) {
  const producer = new Kafka({ brokers: bootstrapServers.split(',') }).producer({ idempotent: acks === -1 })
  await producer.connect()
  return {
    sell: (/** @type {string} */ value) => producer.send({ topic: 'orders', acks, messages: [{ value }] }),
    close: () => producer.disconnect(),
  }
}

module.exports = { openShop }
