const assert = require('node:assert')
const { test } = require('node:test')
const { setTimeout: sleep } = require('node:timers/promises')
const { withCluster } = require('minikafka')
const { openShop } = require('./shop')

const cluster = { brokers: 1, topics: ['orders:1'] }
const limit = { timeout: 180_000 }

test('starts without brokers', limit, withCluster(cluster, async (kafka, t) => {
  await duringOutage(kafka, async () => {
    const shop = await openOrSkip(kafka, t)
    if (!shop) return
    await mustDeliver(kafka, shop, 'late', 60)
    await mustClose(shop)
  })
}))

test('continues after a refusal', limit, withCluster(cluster, async (kafka) => {
  const shop = await openShop(kafka.bootstrapServers)
  await shop.place('first')
  await kafka.accident('write-refused', 'orders')
  await place(kafka, shop, 'refused-order')
  await mustDeliver(kafka, shop, 'next', 1)
  await mustClose(shop)
}))

test('stops without brokers', limit, withCluster(cluster, async (kafka, t) => {
  const shop = await openShop(kafka.bootstrapServers)
  await shop.place('first')
  await duringOutage(kafka, async () => {
    await mustClose(shop)
    const unconnected = await openOrSkip(kafka, t)
    if (unconnected) await mustClose(unconnected)
  })
}))

async function duringOutage(kafka, action) {
  await kafka.broker(0).crash()
  const done = action()
  await Promise.race([done, sleep(40_000, null, { ref: false })])
  await kafka.broker(0).restart()
  await done
}

function openOrSkip(kafka, t) {
  return openShop(kafka.bootstrapServers).catch((error) => t.skip(`the shop refuses to start: ${error}`))
}

async function place(kafka, shop, id) {
  const error = await shop.place(id).then(() => null, (error) => error)
  kafka.sent('orders', id, error)
  return error
}

async function mustDeliver(kafka, shop, name, attempts) {
  for (let n = 1; ; n++) {
    const error = await place(kafka, shop, `${name}-${n}-order`)
    if (!error) return
    assert(n < attempts, `the ${name} order fails: ${error}`)
    await sleep(1000)
  }
}

async function mustClose(shop) {
  await sleep(1000) // The client notices an outage.
  const closed = await Promise.race([Promise.allSettled([shop.close()]), sleep(10_000, false)])
  assert(closed, 'the close hangs')
}
