// Tests the page of a long-lived cluster, with many producers, groups and aborted transactions.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { open, start } from './harness.mjs'

// With CROWD=10000, the clients need another minute to fill the cluster.
const size = Number(process.env.CROWD ?? 400), rows = 200
const number = (/** @type {number} */ n) => n.toLocaleString('en-US')
const flags = ['--brokers=1', '--topic=orders', '--set=offsets.topic.num.partitions=1', '--set=transaction.state.log.num.partitions=1']

test(`of ${size} producers and groups, the page shows the active ones`, async t => {
  const cluster = await start(t, 'serve', ...flags)
  for (let i = 0; i < size; i++) {
    await Promise.all([cluster.send(1, [{ value: `${i}` }], `job-${i}-run`), cluster.ask({ verb: 'groups reset', args: [`job-${i}-run`, 'orders'] })])
  }
  await cluster.send(-1, [{ value: 'a book' }], 'warehouse')
  const consumer = cluster.client().consumer({ groupId: 'warehouse', maxWaitTimeInMs: 100 })
  try {
    await consumer.subscribe({ topic: 'orders' })
    await consumer.run({ eachMessage: async () => {} })
    const ui = await open(t, cluster.url), { page } = ui
    /** @param {string} button @param {string} view */
    const load = async (button, view) => {
      const [response] = await Promise.all([page.waitForResponse(`**/api/${view}`), ui.press(button)])
      const { length } = await response.body()
      t.diagnostic(`${view}: ${length} bytes after ${Math.round(response.request().timing().responseStart)} ms`)
      assert.ok(length < 120000, `the response for ${view} has ${length} bytes`)
    }
    await load('Audit now', 'audit')
    for (const [tab, row, active] of [['Groups', 'tr:first-child', 'warehouseStable'], ['Producers', 'tr', 'warehouseall']]) {
      await load(tab, tab.toLowerCase())
      await ui.see('.note', `${rows} of ${number(size + 1)} ${tab.toLowerCase()}; ${number(size + 1 - rows)} left out`)
      await ui.see(`.list tbody ${row}`, active)
      assert.equal(await page.locator('.list tbody tr').count(), rows)
      assert.equal(await page.getByText('job-99-run').count(), 0)
      await page.getByLabel('Filter').fill('JOB -99-')
      await ui.see('.list tbody tr:only-child', 'job-99-run')
    }
  } finally {
    await consumer.disconnect()
  }
})

test('routine aborts do not push a fault out of the timeline', async t => {
  const cluster = await start(t, 'serve', ...flags), ui = await open(t, cluster.url)
  await cluster.command('crash', '0')
  await cluster.command('restart', '0')
  const producer = cluster.client().producer({ transactionalId: 'till', retry: { initialRetryTime: 5 } })
  await producer.connect()
  try {
    for (let i = 0; i < 70; i++) {
      const transaction = await producer.transaction()
      await transaction.send({ topic: 'orders', messages: [{ value: `${i}` }] })
      await transaction.abort()
    }
  } finally {
    await producer.disconnect()
  }
  await ui.see('aside .note', 'leaves out 67 earlier aborts')
  await ui.see('.timeline li', 'broker 0 crashed')
  assert.equal(await ui.page.locator('.timeline li', { hasText: 'aborts the transaction' }).count(), 3)
})
