// Follows docs/CONSOLE.md. Each test first checks that the document still has the words that it follows.

import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { folder, freePort, open, run, start } from './harness.mjs'

const guide = (await readFile(join(process.env.REPOSITORY ?? '', 'docs/CONSOLE.md'), 'utf8')).replace(/\s+/g, ' ')

/** Returns the quoted names in some words of the guide. @param {string} words */
function says(words) {
  assert.ok(guide.includes(words), `docs/CONSOLE.md does not say: ${words}`)
  return [...words.matchAll(/["`](.+?)["`]/g)].map(match => match[1])
}

/** Clicks the buttons that some words of the guide name. @param {Awaited<ReturnType<typeof open>>} ui @param {string} words */
async function click(ui, words) {
  for (const name of says(words)) await ui.page.getByRole('button', { name, exact: true }).click()
}

test('guide: the first steps lose a record', async t => {
  says('minikafka serve --topic orders --console')
  const cluster = await start(t, 'serve', '--topic', 'orders'), ui = await open(t, cluster.url)
  await ui.arm(says('2. Click the accident `crash-before-replication`.')[0])
  await click(ui, 'or click "Write a record" and "Write".')
  says('The audit names the lost record, and "Copy as test" gives you a test that loses it again.')
  await ui.see('.finding', /1 record lost.*a book/)
  await ui.shoot('first-steps')
  const { code, output } = await run('sh', '-c', await ui.copy('Shell script'))
  assert.deepEqual([code, /lost.*a book/s.test(output)], [3, true], output)
})

test('guide: an open tab goes on after a restart', async t => {
  says('minikafka serve --data-dir data --console=8080')
  const port = await freePort()
  const args = ['serve', '--data-dir', join(folder, 'data'), `--console=${port}`, '--no-sync']
  const first = await start(t, ...args, '--topic=orders'), ui = await open(t, first.url)
  await first.command('produce', 'orders', 'before')
  await ui.see('.cell', 'before')
  await first.stop()
  await ui.see('#offline:visible')
  const [second] = await Promise.all([start(t, ...args), ui.page.waitForEvent('load', { timeout: 60000 })])
  assert.equal(second.url, first.url)
  await second.command('produce', 'orders', 'after')
  await second.command('disconnect', '2')
  await ui.see('.cell', 'after')
  await ui.see('.timeline', 'closes the connections')
  assert.ok(await ui.page.locator('#offline').isHidden())
})

test('guide: find a record', async t => {
  const cluster = await start(t, 'serve', '--topic=orders:40:1', '--brokers=1', '--set=transaction.state.log.num.partitions=1')
  const ui = await open(t, cluster.url)
  const large = Buffer.concat([Buffer.from('\0\0\0\0\x2a\x0cAlice\x1aalice@shop.test'), Buffer.alloc(100000, 0xff), Buffer.from('needle')])
  await cluster.send(1, [
    ...Array.from({ length: 119 }, (_, i) => ({ partition: i % 3, value: `{"order":${i},"item":"hay"}` })),
    { partition: 1, key: 'needle', value: 'in the key' },
    { partition: 2, value: 'in a header', headers: { trace: 'a needle' } },
    { partition: 39, value: large },
    { partition: 39, value: 'hay that ends the batch of the large value' },
  ])
  const producer = cluster.client().producer({ transactionalId: 'till', maxInFlightRequests: 1, idempotent: true })
  t.after(() => producer.disconnect())
  await producer.connect()
  const begin = async (/** @type {string} */ value) => {
    const transaction = await producer.transaction()
    await transaction.send({ topic: 'orders', messages: [{ partition: 0, value }] })
    return transaction
  }
  await (await begin('needle, refunded')).abort()
  const undecided = await begin('needle, being paid')

  await click(ui, 'Under "Records", type a text')
  const input = ui.page.getByLabel(says('type a text into "Search", and press Enter.')[0])
  const find = (/** @type {string} */ text) => input.fill(text).then(() => input.press('Enter'))
  await find('needle')
  await ui.see('.progress', 'Searched 125 records, found 5.')
  const [aborted, opened] = says('are marked `aborted` and `open`')
  await ui.see('tr', new RegExp(`${aborted}.*refunded`))
  await ui.see('tr', new RegExp(`${opened}.*being paid`))
  await ui.see('tr', /schema 42 .*Alice/)
  await ui.shoot('search')
  await undecided.commit()
  await ui.page.locator('td .badge', { hasText: opened }).waitFor({ state: 'detached' })

  says('Click the offset of a record to see all of it.')
  await ui.press('Open offset 0')
  await ui.see('dialog', 'Schema id 42')
  await ui.see('dialog pre', /0c 41 6c 69 63 65.*\.Alice/)
  await ui.shoot('binary')
  const [download] = await Promise.all([ui.page.waitForEvent('download'), click(ui, '"Save the value" downloads the whole value.')])
  assert.ok(large.equals(await readFile(await download.path())))
  await ui.press('Close')

  await ui.page.route(/api\/search/, () => {}) // No answer comes, as in a large topic.
  await find('hay')
  await click(ui, 'It pauses at "Stop"')
  await ui.see('.progress', /Searched 0 of about \d+ records, found 0.Continue/)
  await ui.page.unrouteAll({ behavior: 'ignoreErrors' })
  for (const progress of [/found 50.Continue/, /found 100.Continue/, /Searched 125 records, found 120/]) {
    await click(ui, 'after 50 records; "Continue" resumes')
    await ui.see('.progress', progress)
  }
  await ui.see('main', 'matches 101 to 120')
  await click(ui, '"End the search" shows all records again')
  await ui.see('#reading')
  await ui.see('tr', /aborted.*refunded/)
})

test('guide: read it again', async t => {
  const cluster = await start(t, 'serve', '--topic=orders', '--brokers=1', '--set=offsets.topic.num.partitions=1'), ui = await open(t, cluster.url)
  const minute = Math.floor(Date.now() / 60000) * 60000
  await cluster.send(1, [minute - 2, minute - 1, minute].map(time => ({ value: 'a book', timestamp: `${time}` })))
  const consumer = cluster.client().consumer({ groupId: 'readers', maxWaitTimeInMs: 100 })
  t.after(() => consumer.disconnect())
  await consumer.subscribe({ topic: 'orders' })
  await consumer.run({ autoCommit: false, eachMessage: async () => {} })
  await consumer.commitOffsets([{ topic: 'orders', partition: 0, offset: '3' }])
  for (const name of says('click "Reset offsets" under "Groups"').reverse()) await ui.press(name)
  await ui.press('Reset')
  await ui.see('dialog [role=alert]', 'has members')
  await ui.press('Close')
  says('To make a group read records again, stop its consumers')
  await consumer.disconnect()
  for (const [to, at, offset] of [['start', '', 0], ['end', '', 3], ['offset', '1', 1], ['time', new Date(minute).toJSON().slice(0, 16), 2]]) {
    await ui.press('Reset offsets')
    await ui.page.getByLabel('To', { exact: true }).selectOption(`${to}`)
    if (at) await ui.page.locator('dialog [name=at]').fill(`${at}`)
    await ui.shoot('reset')
    says('You can choose the start, the end, an offset or a time.')
    await ui.press('Reset')
    await ui.see('main tbody tr', `orders/0${offset}3`)
  }
  await ui.shoot('groups')
  await click(ui, '"Delete the group" is next to it')
  await ui.submit()
  await ui.see('main', 'No groups yet')
  for (const name of says('"Empty the topic" is under "Topics"').reverse()) await ui.press(name)
  await ui.submit()
  assert.equal(await cluster.command('records', 'orders'), '')
})
