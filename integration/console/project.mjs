// Tests the page with a project of 200 topics and groups.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { open, start } from './harness.mjs'

const size = 200
const topicName = (/** @type {number} */ i) => `com.example.shop.fulfilment.warehouse-events.v1.region-${String(i).padStart(3, '0')}`
const groupName = (/** @type {number} */ i) => `packers-${String(i).padStart(3, '0')}`
const numbers = Array.from({ length: size }, (_, i) => i)

/** Starts the project. Each group has committed an offset of its own topic. @param {import('node:test').TestContext} t */
async function startProject(t) {
  const topics = ['orders:6', ...numbers.map(topicName)].join(',')
  const cluster = await start(t, 'serve', '--brokers=1', `--topic=${topics}`, '--set=offsets.topic.num.partitions=1')
  const producer = cluster.client('warehouse').producer()
  await producer.connect()
  await producer.sendBatch({ topicMessages: numbers.map(i => ({ topic: topicName(i), messages: [{ value: 'x'.repeat(100 * i) }] })) }).finally(producer.disconnect)
  for (const i of numbers) await cluster.ask({ verb: 'groups reset', args: [groupName(i), topicName(i)], flags: { to: 'start' } })
  return cluster
}

/** Reads the topic orders with a new consumer, which commits only offset 4 of one partition. @param {Awaited<ReturnType<typeof start>>} cluster @param {string} clientId */
async function readOnce(cluster, clientId) {
  const consumer = cluster.client(clientId).consumer({ groupId: 'billing', maxWaitTimeInMs: 100 })
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await new Promise((resolve, reject) => consumer.run({ autoCommit: false, eachMessage: async () => resolve(null) }).catch(reject))
  await consumer.commitOffsets([{ topic: 'orders', partition: 0, offset: '4' }])
  await consumer.disconnect()
}

test('a project with 200 topics and groups', async t => {
  const cluster = await startProject(t), ui = await open(t, cluster.url), { page } = ui
  const filter = (/** @type {string} */ text) => page.getByLabel('Filter').fill(text)
  /** @param {string} selector @param {string | RegExp} hasText */
  const inView = async (selector, hasText) => {
    await ui.see(selector, hasText)
    const box = await page.locator(selector, { hasText }).first().boundingBox(), window = page.viewportSize()
    assert.ok(box && window && box.y >= 0 && box.y + box.height <= window.height, `${hasText} is at ${box?.y}`)
    assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), 'the page is too wide')
  }
  await cluster.send(-1, [
    ...Array.from({ length: 60 }, (_, i) => ({ partition: i % 6, key: `order-42${i}`, value: 'follows order-42' })),
    { partition: 5, key: 'order-42', value: `{"notes":"${'ä'.repeat(200)}","buyer":"M\\u00fcller"}` },
  ])
  await readOnce(cluster, 'first')
  await readOnce(cluster, 'second')

  await t.test('redeliveries leave the verdict in place', async () => {
    await ui.press('Audit now')
    await inView('aside .note', /\d+ records were delivered again/)
    await ui.see('.finding.good')
    assert.deepEqual(await page.locator('.finding').allTextContents(), ['Nothing lost, duplicated or reordered.'])
  })

  for (const [name, width, height] of /** @type {const} */ ([['wide', 1280, 900], ['narrow', 400, 800]])) {
    await t.test(`lists in a ${name} window`, async () => {
      await page.setViewportSize({ width, height })
      await ui.press('Topics')
      await filter('')
      await page.getByRole('button', { name: topicName(150) }).click()
      await inView('h2', `Partitions of ${topicName(150)}`)
      await inView('tr:has([aria-current])', /15\.1\skB/)
      await ui.shoot(`topics-${name}`)
      await filter('REGION-19 shop')
      await ui.see('.note', `10 of ${size + 2} topics`)
      assert.equal(await page.locator('.list tbody tr').count(), 10)

      await ui.press('Groups')
      await filter('')
      await page.getByRole('button', { name: groupName(150) }).click()
      await inView('h2', groupName(150))
      await ui.shoot(`groups-${name}`)
      await filter('orders')
      await ui.see('.note', `1 of ${size + 1} groups`)
      await inView('.title', /billing.*lag 6.*51 records in 5 partitions without a commit/)
      await ui.shoot(`lag-${name}`)

      await ui.press('Producers')
      await filter('ware')
      await ui.see('.note', '1 of 2 producers')
      await ui.shoot(`producers-${name}`)
    })
  }

  await t.test('a record is found by its key, and hits are marked', async () => {
    await page.setViewportSize({ width: 1280, height: 900 })
    await page.getByLabel('Topic', { exact: true }).selectOption('orders')
    await ui.press('Records')
    await page.getByLabel('Exact key').fill('order-42')
    await ui.press('Find')
    await ui.see('.progress', 'Searched 61 records, found 1.')
    assert.deepEqual(await page.locator('mark').allTextContents(), ['order-42'])
    await page.getByLabel('Search').fill('Müller')
    await ui.press('Find')
    await ui.see('td', /^…ä+","buyer":"M\\u00fcller"}$/)
    assert.deepEqual(await page.locator('mark').allTextContents(), ['order-42', 'M\\u00fcller'])
    await ui.shoot('key')
    await ui.press('Open offset 10')
    await ui.see('dialog mark', 'M\\u00fcller')
  })
})
