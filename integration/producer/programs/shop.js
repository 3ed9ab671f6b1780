// A producer with one of the behaviours that verdicts_test.go lists.
const assert = require('node:assert')
const { Kafka } = require('kafkajs')

const kind = process.env.MINIKAFKA_TEST_SHOP ?? ''
const transactional = ['aborts', 'never-aborts'].includes(kind)
const givesUp = ['fails-fast', 'refuses-to-start', 'turns-off', 'keeps-failed-connect'].includes(kind)

/**
 * @param {import('kafkajs').Producer} producer
 * @param {import('kafkajs').ProducerRecord} order
 */
async function sendInTransaction(producer, order) {
  const transaction = await producer.transaction()
  try {
    await transaction.send(order)
  } catch (error) {
    if (kind === 'aborts') await transaction.abort()
    throw error
  }
  await transaction.commit()
}

/** @param {string} servers */
async function openShop(servers) {
  assert(servers, 'the address of the brokers is missing')
  const retry = { retries: givesUp ? 1 : 300, maxRetryTime: 1000 }
  const client = new Kafka({ brokers: servers.split(','), connectionTimeout: 10_000, retry })
  const producer = client.producer(transactional ? { transactionalId: 'shop', idempotent: true, retry } : { idempotent: !givesUp, retry })
  if (transactional || kind === 'refuses-to-start') await producer.connect()
  const isOff = kind === 'turns-off' && await producer.connect().then(() => false, () => true)
  /** @type {Promise<void> | undefined} */
  let connecting

  /**
   * @param {string} key
   * @param {string} id
   */
  async function place(key, id) {
    if (isOff) return
    if (!connecting || kind !== 'keeps-failed-connect') connecting = producer.connect()
    await connecting
    const order = { topic: 'orders', messages: [{ key, value: id }] }
    await (transactional ? sendInTransaction(producer, order) : producer.send(order))
  }

  async function close() {
    if (kind === (connecting ? 'hangs-in-close' : 'hangs-unconnected')) await place('shop', 'goodbye')
    await producer.disconnect()
  }

  return { place, close }
}

module.exports = { openShop }
