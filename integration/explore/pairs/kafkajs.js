// Pairs on kafkajs. The first argument names one, and a second argument, careful, removes its mistake.
const { randomUUID } = require('node:crypto')
const { appendFile } = require('node:fs/promises')
const { Kafka, logLevel } = require('kafkajs')

const careful = process.argv.includes('careful')
const kafka = new Kafka({ brokers: String(process.env.KAFKA_BOOTSTRAP_SERVERS).split(','), logLevel: logLevel.ERROR })

/**
 * Stores a row for each record, until SIGTERM.
 * @param {string} groupId
 * @param {boolean} fromBeginning
 */
async function sink (groupId, fromBeginning) {
  const consumer = kafka.consumer({ groupId })
  process.once('SIGTERM', () => consumer.disconnect().then(() => process.exit()))
  consumer.on(consumer.events.CRASH, ({ payload }) => {
    if (!payload.restart) process.exit(1)
  })
  await consumer.subscribe({ topic: 'in', fromBeginning })
  await consumer.run({
    eachMessage: ({ message }) => appendFile(`${process.env.MINIKAFKA_RUN_DIR}/rows`, `order ${message.value} is billed\n`)
  })
}

/** @type {Record<string, () => Promise<void>>} */
const pairs = {
  // Mistake: the producer retries without idempotence.
  async not_idempotent () {
    const producer = kafka.producer({ idempotent: careful })
    await producer.connect()
    for (const i of [0, 1, 2, 3, 4, 5]) await producer.send({ topic: 'orders', messages: [{ value: `order-${i}` }] })
    await producer.disconnect()
  },

  // Mistake: in a partition without a committed offset, each new member begins at the end.
  starts_at_latest: () => sink('billing', careful),

  // Mistake: each instance has a group of its own.
  random_group: () => sink(careful ? 'billing' : randomUUID(), true)
}

pairs[process.argv[2]]()
