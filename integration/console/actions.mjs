// Tests that a click acts once, on the thing that the page names, and that its errors are in the page's words.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { open, orders, start } from './harness.mjs'

const oneBroker = ['serve', '--brokers=1', '--set=offsets.topic.num.partitions=1']

test('a write that waits stays in view, and is stored once', async t => {
  const cluster = await start(t, 'serve', ...orders), ui = await open(t, cluster.url)
  await ui.see('.finding.good')
  await cluster.command('pause', '0')
  await ui.press('Write a record')
  for (let clicks = 0; clicks < 3; clicks++) await ui.page.getByRole('button', { name: 'Write', exact: true }).click()
  await ui.see('dialog .note:visible', 'Waiting for the cluster')
  assert.equal(await ui.page.locator('dialog .problem').textContent(), '')
  await ui.press('Close')
  await ui.see('#waiting', '"produce orders/0" has been waiting')
  await ui.press('Write a record')
  await ui.press('Write')
  await ui.see('dialog .problem', 'is already waiting')
  await ui.press('Close')
  await ui.shoot('waiting')
  await ui.act('resume', '[aria-label="broker 0"]')
  await ui.see('.watermark', 'high watermark 1')
  assert.equal(await cluster.command('records', 'orders'), 'a book\n')
})

test('the second click of a double click does not hit the button that has taken the place', async t => {
  const cluster = await start(t, 'serve', ...orders), ui = await open(t, cluster.url), { mouse } = ui.page
  await ui.page.locator('[aria-label="broker 0"]').getByText('crash').hover()
  await mouse.down()
  await mouse.up()
  await ui.see('#toast', 'crashed')
  await ui.see('[aria-label="broker 0"] button', 'restart')
  await mouse.down({ clickCount: 2 })
  await mouse.up({ clickCount: 2 })
  await ui.act('hold')
  assert.match(await cluster.command('status'), /broker 0 +crashed/)
})

test('the card stays with its group when the consumer stops, or the group is deleted', async t => {
  const cluster = await start(t, ...oneBroker, '--topic=orders')
  await cluster.command('produce', 'orders', 'a book')
  for (const group of ['billing', 'shipping']) await cluster.command('groups', 'reset', group, 'orders')
  const consumer = cluster.client().consumer({ groupId: 'shipping', maxWaitTimeInMs: 100 })
  t.after(() => consumer.disconnect())
  await consumer.subscribe({ topic: 'orders' })
  await consumer.run({ autoCommit: false, eachMessage: async () => {} })
  const ui = await open(t, `${cluster.url}#Groups`), title = ui.page.locator('#Groups h2').last()
  await ui.see('h2', 'shipping')
  await consumer.disconnect()
  await ui.see('.list tbody tr:first-child', 'billing')
  assert.equal(await title.textContent(), 'shipping')

  await ui.see('.title', /shipping.*lag 1/)
  await cluster.command('groups', 'delete', 'shipping')
  await ui.see('.note', 'This group has been deleted')
  assert.equal(await title.textContent(), 'shipping')
})

test('the box names the chosen topic when others come and go, and Back returns to the last one', async t => {
  const cluster = await start(t, ...oneBroker, '--topic=a,b,c,d'), ui = await open(t, cluster.url)
  const box = ui.page.getByLabel('Topic', { exact: true })
  for (const topic of ['b', 'c']) await box.selectOption(topic)
  await ui.page.route(/api\/status/, route => route.abort()) // The page sees both changes at once.
  await ui.see('#offline:visible')
  await cluster.command('topics', 'delete', 'a')
  await cluster.command('topics', 'create', 'z')
  await ui.page.unrouteAll()
  await ui.see('.place option', 'z')
  assert.equal(await box.inputValue(), 'c')
  await ui.see('h2', 'c/0')
  await ui.page.goBack()
  await ui.see('h2', 'b/0')
  assert.equal(await box.inputValue(), 'b')
})

test('an internal topic cannot be deleted', async t => {
  const cluster = await start(t, ...oneBroker, '--topic=orders')
  await cluster.command('groups', 'reset', 'billing', 'orders')
  const ui = await open(t, `${cluster.url}#Topics/__consumer_offsets/0`)
  await ui.see('h2', 'Partitions of __consumer_offsets')
  assert.equal(await ui.page.getByRole('button', { name: /Delete|Empty/ }).count(), 0)
  const response = await ui.page.request.post(`${cluster.url}api/do`, { data: { verb: 'topics delete', args: ['__consumer_offsets'] } })
  assert.match(await response.text(), /internal topic cannot be deleted/)
  assert.match(await cluster.command('groups'), /billing/)
})

test('times have milliseconds, and pages go back and end with the last record', async t => {
  const cluster = await start(t, ...oneBroker, '--topic=orders'), second = Math.floor(Date.now() / 1000) * 1000
  await cluster.send(-1, Array.from({ length: 100 }, (_, i) => ({ value: `order ${i}.`, timestamp: `${second + i}` })))
  await cluster.command('groups', 'reset', 'billing', 'orders')
  const ui = await open(t, `${cluster.url}#Groups`), time = new Date(second + 42).toJSON().slice(0, -1)
  const expectFirst = (/** @type {number} */ offset) => ui.see('#Records tbody tr:first-child', `order ${offset}.`)
  await ui.press('Reset offsets')
  await ui.page.getByLabel('To', { exact: true }).selectOption('time')
  await ui.submit({ at: time })
  await ui.see('main tbody tr', 'orders/042100')

  await ui.press('Records')
  await ui.page.getByLabel('From').selectOption('time')
  await ui.page.locator('input#time').fill(time)
  await ui.press('Show')
  await expectFirst(42)
  await ui.press('Next page')
  await expectFirst(92)
  assert.ok(await ui.page.getByText('Next page', { exact: true }).isDisabled())
  await ui.shoot('last-page')
  await ui.press('Previous page')
  await expectFirst(42)

  await ui.page.locator('#text').fill('order')
  await ui.press('Find')
  for (const [offset, next] of /** @type {const} */ ([[0, 'Continue'], [50, 'Previous page'], [0, 'Continue'], [50, 'End the search']])) {
    await ui.see('.progress', new RegExp(`found ${offset + 50}.Continue`))
    await expectFirst(offset)
    await ui.press(next)
  }
})

test('each fault in force has a row, whose button says what it does', async t => {
  const cluster = await start(t, 'serve', '--topic=orders:6'), ui = await open(t, cluster.url)
  for (const [command, label] of [['delay 0 1 200ms', 'heal all links'], ['disk 1 slow-reads=1ms', 'repair the disk'], ['chaos 10m', 'end the chaos']]) {
    await cluster.command(...command.split(' '))
    await ui.page.getByRole('button', { name: label }).click()
    await ui.page.getByRole('button', { name: label }).waitFor({ state: 'detached' })
  }
  await ui.arm('crash-before-replication')
  await ui.see('.in-force', 'a key can send a record elsewhere')
  await ui.press('Write a record')
  await ui.see('dialog', 'The armed accident waits for a record in orders/0')
  await ui.shoot('armed')
})

test('messages name the fields of the page', async t => {
  const cluster = await start(t, 'serve', '--topic=orders', '--topic=wide:100:1', '--set=offsets.topic.num.partitions=1'), ui = await open(t, cluster.url)
  /** @param {string} name @param {Record<string, string>} values @param {RegExp} message */
  const refuse = async (name, values, message) => {
    await ui.press(name, 'main')
    for (const [field, value] of Object.entries(values)) await ui.page.locator(`dialog [name="${field}"]`).fill(value)
    await ui.page.locator('dialog .primary').press('Enter')
    assert.match(await ui.page.locator('dialog .problem:not(:empty)').innerText(), message)
    await ui.press('Close')
  }
  await refuse('fault add', {}, /^effect is missing: set it, or error, delay-request or delay-answer$/)
  await refuse('fault add', { '--skip': 'x' }, /^skip "x": this is not a number$/)
  await refuse('fault add', { '--api': 'Nope', '--error': 'NOPE' }, /^api has the unknown request "Nope".* error is "NOPE"/)
  await refuse('disk', { 'fault=value': 'x=1' }, /^unknown disk fault "x=1"$/)
  await refuse('lose', { share: '5' }, /^the share must be between 0 and 1/)
  await refuse('chaos', { time: '-1s' }, /^time is -1s/)
  await refuse('Write a record', { headers: 'trace' }, /^Headers: write name=value instead of "trace".$/)
  await ui.page.route(/api\/do/, route => route.fulfill({ json: { error: 'minikafka: timed out waiting for a leader; the cluster now:\nbroker 0' } }), { times: 1 })
  await refuse('Write a record', {}, /^timed out waiting for a leader$/)
  await ui.press('delay')
  await ui.submit()
  await ui.see('#toast', 'are 200ms late')
  await cluster.command('heal')

  await ui.press('Topics')
  await refuse('Create a topic', { topic: 'new', configs: 'retention.ms' }, /^Configs: write name=value instead of "retention.ms".$/)
  await cluster.command('groups', 'reset', 'billing', 'wide')
  await ui.press('Groups')
  await ui.press('Reset offsets')
  await ui.submit()
  await ui.see('#toast', /^group "billing" continues with wide\/0 at 0, /)
})
