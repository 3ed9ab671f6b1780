// Tests that the page shows the records that exist, and no others. MINIKAFKA_SEED repeats a series of changes.

import assert from 'node:assert/strict'
import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { folder, freePort, generator, open, start } from './harness.mjs'

/** @typedef {Awaited<ReturnType<typeof open>>} UI */

const seed = Number(process.env.MINIKAFKA_SEED ?? 1), tailRows = 50, hourMs = 3600000
const values = '#Records tbody td:nth-child(5)'

/** Waits until the table has exactly these values. @param {UI} ui @param {string[]} want @param {string} when */
async function expectRows({ page }, want, when) {
  const matches = (/** @type {string[]} */ [selector, text]) =>
    document.querySelector('#Records') &&
    [...document.querySelectorAll(selector)].map(cell => cell.textContent).join() === text
  await page.waitForFunction(matches, [values, want.join()]).catch(async error => {
    assert.deepEqual(await page.locator(values).allTextContents(), want, when)
    throw error
  })
}

/** Makes the page believe that its tab is in the background, or no longer. @param {UI} ui @param {boolean} value */
const setHidden = ({ page }, value) => page.evaluate(value => {
  Object.defineProperty(document, 'hidden', { value, configurable: true })
  document.dispatchEvent(new Event('visibilitychange'))
}, value)

test(`after each change, the live tail has the last of minikafka records (MINIKAFKA_SEED=${seed})`, async t => {
  const random = generator(seed), began = Date.now(), partitions = 6, dir = join(folder, 'series')
  const args = ['serve', '--brokers=1', '--data-dir', dir, '--no-sync', `--console=${await freePort()}`]
  let cluster = await start(t, ...args, `--topic=orders:${partitions}`), written = 0
  const ui = await open(t, `${cluster.url}#Records/orders/0`)

  /** @returns {Promise<{partition: number, value: string}[]>} the newest record first */
  const stored = async () => JSON.parse(await cluster.command('records', 'orders', '--json'))
    .sort((/** @type {{value: string}} */ a, /** @type {{value: string}} */ b) => Number(b.value) - Number(a.value))
  /** Each clock gives the timestamp of a record. @type {Record<string, () => number>} */
  const clocks = {
    growing: () => began + written,
    fixed: () => began,
    replayed: () => began - hourMs - written,
    future: () => began + hourMs,
  }
  /** Writes a record to each of some partitions, and returns their growing values. @param {number[]} places */
  const write = async (places, clock = clocks.growing) => {
    const messages = places.map(partition => ({ partition, value: `${++written}`, timestamp: `${clock()}` }))
    await cluster.send(-1, messages)
    return messages.map(m => m.value)
  }
  /** Destroys records, and writes as many again, so that no offset shows the change. @param {string[][]} commands */
  const replace = async (...commands) => {
    const before = await stored()
    for (const command of commands) await cluster.command(...command)
    const left = new Set((await stored()).map(r => r.value))
    // After such a change the tail goes by timestamps, so these are the latest.
    return write(before.filter(r => !left.has(r.value)).map(r => r.partition), () => began + hourMs + written)
  }
  /** @type {Record<string, () => Promise<string[]>>} Each returns what it has written. */
  const changes = {
    're-created': () => replace(['topics', 'delete', 'orders'], ['topics', 'create', `orders:${partitions}`]),
    truncated: () => replace(['power-off', '0'], ['restart', '0'], ['wait', 'healthy']),
    emptied: () => cluster.command('topics', 'empty', 'orders').then(() => []),
    async restarted() {
      await cluster.stop()
      const lost = random(2) ? (await readdir(dir)).filter(name => name !== 'console-token') : []
      for (const name of lost) await rm(join(dir, name), { recursive: true })
      cluster = await start(t, ...args, `--topic=orders:${partitions}`)
      return []
    },
  }
  /**
   * Waits until the page has the last records of each partition, with those of the last write on top. The partitions of
   * one write arrive in any order.
   * @param {string[]} fresh @param {string} when
   */
  const expectTail = async (fresh, when) => {
    const all = await stored(), until = Date.now() + 30000
    for (;;) {
      const rows = await ui.page.locator(values).allTextContents().catch(() => []) // The page may be reloading.
      const unshown = Array.from({ length: partitions }, (_, p) => all.filter(r => r.partition === p))
      const isNext = (/** @type {string} */ value) => unshown.find(records => records[0]?.value === value)?.shift()
      const isComplete = rows.length === Math.min(all.length, tailRows) && rows.every(isNext)
      if (isComplete && rows.slice(0, fresh.length).every(value => fresh.includes(value))) {
        await ui.page.getByText('Older records are not shown')
          .waitFor({ state: all.length > tailRows ? 'attached' : 'detached' })
        return rows
      }
      assert.ok(Date.now() < until, `${when}, the page has ${rows} of ${all.length} records; the last are ${fresh}`)
      await ui.page.waitForResponse(/api\/records/)
    }
  }

  const steps = Object.keys(changes).flatMap(change => ['open', 'paused', 'hidden'].map(mode => [change, mode]))
  while (steps.length > 0) {
    const [[change, mode]] = steps.splice(random(steps.length), 1), when = `${change} while ${mode}`
    const first = random(partitions), spread = [1, 2, partitions][random(3)]
    const places = Array.from({ length: 1 + random(70) }, () => (first + random(spread)) % partitions)
    const [name, clock] = Object.entries(clocks)[steps.length % 4]
    const shown = await expectTail(await write(places, clock), `with a ${name} clock, before it is ${when}`)
    if (mode === 'paused') await ui.press('Pause')
    if (mode === 'hidden') await setHidden(ui, true)
    const reloaded = change === 'restarted' && ui.page.waitForEvent('load', { timeout: 60000 })
    const fresh = await changes[change]()
    if (mode === 'hidden') await setHidden(ui, false)
    await reloaded
    if (mode === 'paused' && change === 're-created') {
      const hasText = new RegExp(`^(${shown.join('|')})$`)
      await ui.page.locator(values, { hasText }).first().waitFor({ state: 'detached' })
      await ui.press('Records')
    } else if (mode === 'paused' && !reloaded) {
      const left = new Set((await stored()).map(r => r.value))
      await expectRows(ui, shown.filter(value => left.has(value)), when)
      await ui.press('Follow')
    }
    await expectTail(fresh, when)
  }
})

test('a page, a search and an open record lose what is deleted', async t => {
  const cluster = await start(t, 'serve', '--brokers=1', '--topic=orders:6')
  const ui = await open(t, `${cluster.url}#Records/orders/0`)
  /** @param {string} run */
  const write = async run => {
    const all = Array.from({ length: 12 }, (_, i) => `${run}-${i}`)
    await cluster.command('produce', 'orders/0', ...all)
    return all
  }
  const first = await write('first')
  await ui.page.getByLabel('From').selectOption('offset')
  await expectRows(ui, first.slice(0, 10), 'on the first page')
  await ui.see('.note', 'More records follow')
  await ui.press('Next page')
  await expectRows(ui, first.slice(10), 'on the second page')
  for (const command of ['power-off 0', 'restart 0', 'wait healthy', 'produce orders/0 again']) {
    await cluster.command(...command.split(' '))
  }
  await ui.see('.note', 'No more records')
  await ui.see('.note', 'Records before this page are not shown')
  await ui.press('Previous page')
  await expectRows(ui, ['again'], 'on the first page after a truncation')
  await write('more')
  await ui.see('.note', 'More records follow')
  await ui.press('Next page')

  await setHidden(ui, true)
  await cluster.command('topics', 'delete', 'orders')
  await cluster.command('topics', 'create', 'orders:6')
  const second = await write('second')
  await setHidden(ui, false)
  await expectRows(ui, second.slice(0, 10), 'in a new topic')

  await ui.page.locator('#text').fill('second-1')
  await ui.press('Find')
  await expectRows(ui, ['second-1', 'second-10', 'second-11'], 'in a search')
  await setHidden(ui, true)
  await cluster.command('topics', 'delete', 'orders')
  await cluster.command('topics', 'create', 'orders:6')
  await write('a-second')
  await setHidden(ui, false)
  await expectRows(ui, ['a-second-1', 'a-second-10', 'a-second-11'], 'in a search of a new topic')
  await cluster.command('crash', '0')
  await ui.see('.problem', 'hides 3 records until a leader answers')
  await cluster.command('restart', '0')
  await ui.press('Open offset 10')
  await cluster.command('topics', 'empty', 'orders')
  await ui.page.locator('dialog').waitFor({ state: 'detached' })
  await ui.see('.note', 'no longer has 3 records')
  await expectRows(ui, [], 'in a search of an emptied topic')

  await ui.press('End the search')
  await expectRows(ui, (await write('third')).slice(0, 10), 'after the search')
  await cluster.stop()
  await ui.page.locator(values).first().waitFor({ state: 'detached' })
})

test('the picture forgets the deleted records of a broker that is down', async t => {
  const cluster = await start(t, 'serve', '--topic=orders=0:1:2'), ui = await open(t, cluster.url)
  await cluster.command('produce', 'orders', 'a book')
  await ui.see('td:last-child .cell', 'a book')
  await cluster.command('crash', '2')
  await ui.see('.cell.down', 'a book')
  await cluster.command('topics', 'empty', 'orders')
  await ui.page.locator('.cell', { hasText: 'a book' }).first().waitFor({ state: 'detached' })
})

test('the page says that its data directory is gone', async t => {
  const dir = join(folder, 'deleted')
  const cluster = await start(t, 'serve', '--brokers=1', '--topic=orders:6', '--data-dir', dir, '--no-sync')
  const ui = await open(t, `${cluster.url}#Records/orders/0`)
  await cluster.command('produce', 'orders/1', ...Array.from({ length: 60 }, (_, i) => `order ${i}`))
  await ui.see('td', 'order 59')
  assert.ok(await ui.page.locator('#disk').isHidden())
  await rm(dir, { recursive: true })
  await ui.see('#disk:visible', new RegExp(`${dir} or its file .* has been deleted`))
  await ui.shoot('disk')
})

test('the page stays with a deleted topic, and shows it when it is created again', async t => {
  const cluster = await start(t, 'serve', '--brokers=1', '--topic=audit-log,orders')
  const ui = await open(t, `${cluster.url}#Records/orders/0`)
  await ui.see('h2', 'Records of orders')
  await cluster.command('topics', 'delete', 'orders')
  await ui.see('h2', 'orders does not exist')
  assert.equal(await ui.page.getByLabel('Topic', { exact: true }).inputValue(), 'orders')
  await cluster.command('topics', 'create', 'orders')
  await cluster.command('produce', 'orders', 'a book')
  await expectRows(ui, ['a book'], 'after orders has returned')
})

test('after a burst with one timestamp, the live tail has the last records of all partitions', async t => {
  const cluster = await start(t, 'serve', '--brokers=1', '--topic=orders:5'), timestamp = String(Date.now())
  const burst = Array.from({ length: 500 }, (_, i) => ({ value: String(i), partition: i % 5, timestamp }))
  await cluster.send(-1, burst)
  const ui = await open(t, `${cluster.url}#Records/orders/0`)
  await expectRows(ui, burst.slice(-tailRows).map(record => record.value).reverse(), 'after the burst')
})
