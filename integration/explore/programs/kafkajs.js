// Programs on kafkajs. The argument names one. An error that is not caught ends them with 1.
const { Kafka, logLevel } = require('kafkajs')

const kafka = new Kafka({ brokers: String(process.env.KAFKA_BOOTSTRAP_SERVERS).split(','), logLevel: logLevel.NOTHING })
const orders = [0, 1, 2, 3, 4, 5].map(i => ({ partition: i % 2, value: `order-${i}` }))
const idempotent = { idempotent: true, maxInFlightRequests: 1 }

/**
 * @param {object} config
 * @param {(producer: any) => Promise<void>} use
 */
async function producing (config, use) {
  const producer = kafka.producer(config)
  await producer.connect()
  await use(producer)
  await producer.disconnect()
}

/** @param {(send: () => Promise<void>) => unknown} handle */
const billing = handle => producing(idempotent, async producer => {
  const consumer = kafka.consumer({ groupId: 'billing' })
  await consumer.subscribe({ topic: 'in', fromBeginning: true })
  await consumer.run({
    async eachMessage ({ message }) {
      // Without a key, a retry goes to another partition, and kafkajs uses a sequence number again.
      const bill = { key: message.value, value: `billed-${message.value}` }
      await handle(() => producer.send({ topic: 'orders', messages: [bill] }))
    }
  })
  await new Promise(() => {})
})

/** @type {Record<string, () => Promise<void>>} */
const programs = {
  defaults: () => producing({}, async producer => {
    for (const order of orders) await producer.send({ topic: 'orders', messages: [order] })
  }),

  idempotent: () => producing(idempotent, async producer => {
    for (const order of orders) await producer.send({ topic: 'orders', messages: [order] })
  }),

  logs_errors: () => producing({ retry: { retries: 0 } }, async producer => {
    for (const order of orders) await producer.send({ topic: 'orders', messages: [order] }).catch(console.error)
  }),

  handler_does_not_wait: () => billing(send => setTimeout(send, 500)),

  // After an outage of its coordinator, it may leave its last offset uncommitted.
  service: () => billing(send => send()),

  transactions: () => producing({ ...idempotent, transactionalId: 'shop' }, async producer => {
    for (const order of orders.slice(0, 2)) {
      const transaction = await producer.transaction()
      await transaction.send({ topic: 'orders', messages: [order] })
      await transaction.commit().catch((/** @type {Error} */ error) => {
        console.error(error.message)
        process.exitCode = 1
      })
    }
  }),

  two_partitions: () => producing(idempotent, async producer => {
    for (const i of [0, 2, 4]) await producer.send({ topic: 'orders', messages: orders.slice(i, i + 2) })
  })
}

programs[process.argv[2]]()
