// Tests that the page's advice works, that it does what the user has entered, and that it says when it shows only a part.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { open, orders, repeat, run, start } from './harness.mjs'

/** @typedef {Awaited<ReturnType<typeof open>>} UI */

const oneBroker = ['--brokers=1', '--set=offsets.topic.num.partitions=1']

/** Starts a cluster, runs commands, and opens a tab. @param {import('node:test').TestContext} t @param {string[]} flags @param {string[]} commands */
async function begin(t, flags, commands = [], tab = 'Cluster') {
  const cluster = await start(t, 'serve', ...flags)
  const shell = async (/** @type {string[]} */ ...lines) => {
    for (const line of lines) await cluster.command(...line.split(' '))
  }
  await shell(...commands)
  return { cluster, shell, ui: await open(t, `${cluster.url}#${tab}/orders/0`) }
}

/** @param {number} length */
const numbered = length => Array.from({ length }, (_, i) => ({ value: `order ${i}.` }))

/** Fills in a dialog, and expects it to refuse. @param {UI} ui @param {Record<string, string>} values @param {string} message */
async function expectRefusal(ui, values, message) {
  for (const [name, value] of Object.entries(values)) await ui.page.locator(`dialog [name="${name}"]`).fill(value)
  await ui.page.locator('dialog .primary').press('Enter')
  await ui.see('dialog .problem', message)
}

test('advice: the brokers that the page names bring a leader back', async t => {
  const { ui, shell } = await begin(t, [...orders, '--set=min.insync.replicas=2'], ['produce orders book', 'crash 1 2 0'])
  await ui.see('.problem', /bring back the brokers 0 and 2\.$/)
  await shell('restart 0')
  await ui.see('.problem', /bring back broker 2, or elect/)
  await shell('restart 2')
  await ui.see('.logs th', 'broker 0 leader')
  await ui.see('.watermark', 'high watermark 1')
})

test('advice: a dead leader without a controller has a sentence, and no green audit', async t => {
  const { ui, shell } = await begin(t, ['--topic=orders=0:1:2'], ['produce orders book', 'crash controller 0'])
  await ui.see('.problem', /no controller is active.*bring back the controller\.$/)
  await ui.see('.title .badge.bad', 'no leader')
  await ui.see('.timeline', 'controller 0 crashed')
  await ui.see('aside .finding.warn', 'orders/0 has no leader')
  await ui.shoot('no-controller')
  await shell('restart controller')
  await ui.see('.logs th', 'broker 1 leader')
  await ui.see('.finding.good')
})

test('advice: a lag is that of the command, and an unknown one is not 0', async t => {
  const { cluster, ui, shell } = await begin(t, ['--topic=orders=2', '--set=offsets.topic.num.partitions=1'],
    ['produce orders 1 2 3 4 5 6 7 8', 'groups reset billing orders --to=5', 'topics empty orders'], 'Groups')
  assert.match(await cluster.command('groups'), /lag 3; the records before offset 8 are deleted/)
  await ui.see('.title .badge.warn', 'lag 3')
  await ui.see('td', '3 (the records before offset 8 are deleted)')
  await shell('topics create bills=1', 'groups reset billing orders bills --to=end', 'crash 2')
  await ui.see('.title .badge.warn', 'lag unknown in 1 partition')
  assert.equal(await ui.page.getByText('lag 0').count(), 0)
  await ui.shoot('lag-unknown')
})

test('advice: a reset takes no topic that the group has not used, and creates no group', async t => {
  const { ui, shell } = await begin(t, [...oneBroker, '--topic=orders,bills'], ['groups reset billing bills', 'topics delete bills'], 'Groups')
  await ui.see('.list', 'billing')
  await ui.press('Reset offsets')
  assert.doesNotMatch(await ui.page.locator('[name=topics]').inputValue(), /orders/)
  await shell('groups delete billing')
  await expectRefusal(ui, { topics: 'orders' }, 'has been deleted')
})

test('advice: a year with five digits is an error, and 1e1 is ten', async t => {
  const { cluster, ui } = await begin(t, [...oneBroker, '--topic=orders'], ['produce orders 0 1 2 3 4 5 6 7 8 9 10', 'groups reset billing orders --to=2'], 'Groups')
  await ui.press('Reset offsets')
  await ui.page.getByLabel('To', { exact: true }).selectOption('time')
  await expectRefusal(ui, { at: '20270-01-01T12:00' }, 'not a valid time')
  assert.match(await cluster.command('groups'), /committed 2,/)
  await ui.page.getByLabel('To', { exact: true }).selectOption('offset')
  await ui.submit({ at: '1e1' })
  assert.match(await cluster.command('groups'), /committed 10,/)

  await ui.press('Records')
  await ui.page.getByLabel('From').selectOption('time')
  await ui.page.locator('input#time').fill('20270-01-01T12:00')
  await ui.press('Show')
  await ui.see('#toast.bad', 'not a valid time')
  await ui.page.getByLabel('Read', { exact: true }).selectOption('this partition')
  assert.equal(await ui.page.locator('input#time').inputValue(), '')
})

test('advice: the chosen group survives a filter and a reload', async t => {
  const { ui } = await begin(t, [...oneBroker, '--topic=orders'], ['groups reset billing orders', 'groups reset shipping orders'], 'Groups')
  await ui.press('shipping')
  await ui.page.getByLabel('Filter').fill('bill')
  await ui.see('.note', '1 of 2 groups')
  await ui.page.getByLabel('Filter').fill('')
  await ui.see('.list [aria-current]', 'shipping')
  await ui.page.reload()
  await ui.see('.list [aria-current]', 'shipping')
})

test('advice: pages from a time have no gaps', async t => {
  const { cluster, ui } = await begin(t, [...oneBroker, '--topic=orders:3'], [], 'Records'), first = Date.now() - 1000
  const all = numbered(100).map((r, i) => ({ ...r, partition: i % 20 === 19 ? 1 + (i + 1) / 20 % 2 : 0, timestamp: `${first + i}` }))
  await cluster.send(-1, all)
  await ui.page.getByLabel('From').selectOption('time')
  await ui.page.locator('input#time').fill(new Date(first).toJSON().slice(0, 16))
  await ui.press('Show')
  for (let read = 0; read < all.length;) {
    if (read > 0) await ui.press('Next page')
    await ui.see('#Records tbody tr:first-child', `order ${read}.`)
    const rows = await ui.page.locator('#Records td:nth-child(5)').allTextContents()
    assert.deepEqual(rows, all.slice(read, read += rows.length).map(r => r.value))
  }
})

test('advice: a large loss and its smaller copy say that they are a part', async t => {
  const { cluster, ui } = await begin(t, orders)
  await ui.arm('crash-before-replication')
  await cluster.send(1, numbered(20))
  await ui.see('.finding.bad', /20 records lost.*and 15 more/)
  await ui.see('.in-force', 'repaired')
  assert.match(await ui.verdict(), /only 5 of the 20 lost records/)
  await ui.see('.verdict .warn')
  await ui.shoot('part')
})

for (const [fault, timings] of [['crash', 'kafka'], ['pause', 'fast'], ['isolate', 'fast']]) {
  test(`advice: the copies repeat a forced election after ${fault}, with ${timings} timings`, async t => {
    const { ui } = await begin(t, ['--topic=orders=0:1', ...timings === 'kafka' ? ['--timings=kafka'] : []])
    /** @param {string} verb @param {string} node */
    const click = async (verb, node) => {
      await ui.press(verb, '.verbs')
      await ui.submit({ node })
    }
    const [stop, repair] = fault === 'pause' ? ['pause', 'resume'] : ['crash', 'restart']
    await click(stop, '1')
    await ui.see('.badge', /^ISR 0$/)
    await ui.press('Write a record')
    await ui.submit()
    await click(fault, '0')
    await click(repair, '1')
    await ui.see('p', 'or elect an unclean leader') // The controller refuses that until the old leader's session has expired.
    await ui.press('elect', '.verbs')
    await ui.page.locator('dialog [name="--unclean"]').selectOption('true')
    await ui.submit()
    await ui.see('.finding', '1 record lost')
    assert.match(await ui.verdict(), /^On a new cluster, the test has failed for the lost/)
    await ui.press('Close')
    await repeat(ui, /Lost: .*a book/)
  })
}

test('advice: a script that is copied from a green audit fails for a duplicate', async t => {
  const { ui } = await begin(t, orders)
  await ui.act('hold')
  await ui.act('release', '.verbs')
  assert.equal((await run('sh', '-c', await ui.copy('Shell script'))).code, 0)
  await ui.arm('crash-before-answer')
  assert.match(await ui.verdict(), /fails until you run your program/)
  await ui.press('Close')
  const program = 'minikafka produce --acks=1 orders book || minikafka produce --acks=1 orders book'
  const { code, output } = await run('sh', '-c', (await ui.copy('Shell script')).replace(/# Run your program.*/, program))
  assert.equal(code, 3, output)
})

test("advice: the picture has the leader's last offsets beside a longer log", async t => {
  const { cluster, ui, shell } = await begin(t, orders, ['produce orders book', 'crash 1 2'])
  await cluster.send(1, numbered(30))
  await shell('crash 0', 'restart 1', 'elect --unclean orders/0')
  await ui.see('.logs th', /^broker 1 leader$/)
  await ui.see('.logs td:nth-child(3) .cell', 'book')
  await ui.see('.cell.down', 'order 29.')
  await ui.see('.logs td', '26 offsets left out')
  await ui.shoot('short-leader')
})

test('advice: waiting writes do not block the restart that they wait for', async t => {
  const { cluster, ui } = await begin(t, ['--topic=orders=0', '--timings=kafka'], ['crash 0']) // A write then waits for minutes.
  for (const { value } of numbered(7)) {
    await ui.press('Write a record')
    await ui.page.locator('[name=value]').fill(value)
    await ui.press('Write')
    await ui.press('Close')
  }
  await ui.press('restart', '[aria-label="broker 0"]')
  await ui.see('.watermark', 'high watermark 7')
  await ui.page.locator('#waiting p').first().waitFor({ state: 'detached' })
  assert.equal((await cluster.command('records', 'orders')).match(/order/g)?.length, 7)
})

test('advice: a record shows an escaped hit, its whole key, and the end of its transaction', async t => {
  const { cluster, ui } = await begin(t, [...oneBroker, '--topic=orders', '--set=transaction.state.log.num.partitions=1'], [], 'Records')
  const producer = cluster.client().producer({ transactionalId: 'till' }), key = crypto.randomUUID()
  t.after(() => producer.disconnect())
  await producer.connect()
  const transaction = await producer.transaction()
  await transaction.send({ topic: 'orders', messages: [{ key, value: '{"to":"a\\u0026b\\/\\u00DC"}' }] })
  await ui.see(`td [title="${key}"]`)
  await ui.page.locator('#text').fill('a&b/Ü')
  await ui.press('Find')
  await ui.see('td mark', 'a\\u0026b\\/\\u00DC')
  await ui.press('Open offset 0')
  await ui.see('dialog .badge', 'open')
  await transaction.abort()
  await ui.see('dialog .badge', 'aborted')
})

test('advice: a folded target does not apply, all nodes are reported, and a missing topic is created by its name', async t => {
  const { ui, shell } = await begin(t, [...orders, '--topic=other']), fold = () => ui.page.getByText('Choose the target').first().press('Enter')
  await fold()
  await ui.page.locator('[name=target]').fill('other')
  await fold()
  await ui.arm('leader-moves')
  await ui.see('[aria-label=Accidents]', 'orders/0')
  await ui.press('crash', '.verbs')
  await ui.submit({ node: '1 2' })
  await ui.see('#toast', 'broker 1 crashed; broker 2 crashed')
  await shell('topics delete orders')
  await ui.press('Create a topic')
  assert.equal(await ui.page.locator('dialog [name=topic]').inputValue(), 'orders')
  await expectRefusal(ui, { topic: '__transaction_state' }, 'is an internal topic')
})

test('advice: a reset refuses a year before 1970 or far ahead, and says where a late time leads', async t => {
  const { cluster, ui } = await begin(t, [...oneBroker, '--topic=orders'], ['produce orders a b c', 'groups reset billing orders --to=2'], 'Groups')
  await ui.press('Reset offsets')
  await ui.page.getByLabel('To', { exact: true }).selectOption('time')
  for (const year of ['0027', '0202', '1027']) await expectRefusal(ui, { at: `${year}-01-08T12:00` }, `${year}-01-08 12:00 is before 1970`)
  await expectRefusal(ui, { at: '2972-01-08T12:00' }, 'to skip all records, choose end')
  assert.match(await cluster.command('groups'), /committed 2,/)
  await ui.submit({ at: new Date(Date.now() + 3600e3).toJSON().slice(0, 16) })
  await ui.see('#toast', 'continues with orders/0 at 3 (its end)')
})

test('advice: a commit beyond the end has a warning in the list', async t => {
  const { cluster, ui } = await begin(t, [...oneBroker, '--topic=orders'], ['produce orders a b c'], 'Groups')
  const admin = cluster.client().admin()
  await admin.setOffsets({ groupId: 'billing', topic: 'orders', partitions: [{ partition: 0, offset: '500' }] }).finally(admin.disconnect)
  await ui.see('.list .badge.warn', 'committed beyond the end of 1 partition')
  assert.equal(await ui.page.locator('.badge.good', { hasText: 'lag' }).count(), 0)
})

test('advice: the focus stays on its record while others arrive', async t => {
  const { ui, shell } = await begin(t, [...oneBroker, '--topic=orders'], ['produce orders a b c'], 'Records')
  await ui.page.getByLabel('Open offset 1').focus()
  await shell('produce orders d e')
  await ui.see('[aria-label="Open offset 4"]')
  await ui.page.keyboard.press('Enter')
  assert.equal(await ui.page.locator('dialog h2').innerText(), 'orders/0, offset 1')
})

test('advice: a copy has a place for a program whose records were kept', async t => {
  const { cluster, ui } = await begin(t, ['--topic=orders=0:1:2'])
  await ui.act('hold')
  await cluster.send(1, [{ value: 'a book' }])
  await ui.see('.badge', /^ISR 0$/)
  await ui.act('crash', '[aria-label="broker 0"]')
  await ui.act('restart', '[aria-label="broker 0"]')
  await ui.see('.logs th', 'broker 0 leader')
  await ui.act('release', '.verbs')
  await ui.see('aside', '1 record acknowledged')
  assert.match(await ui.verdict(), /writes no record/)
  await ui.see('.verdict .warn')
  await ui.press('Close')
  const script = await ui.copy('Shell script')
  assert.match(script, /--fail-on=lost.*hold orders\/0\n# Run your program here.*\n# minikafka wait isr \S+ orders\/0 0 /s)
  assert.match(await ui.copy('Go test'), /\/\/ _ = c.Unchecked\(\).WaitISR\("orders", 0, 0\)/)
  const { code, output } = await run('sh', '-c', script.replace(/# Run your program.*/, 'minikafka produce --acks=1 orders book').replaceAll('# minikafka', 'minikafka'))
  assert.equal(code, 0, output)
  assert.doesNotMatch(output, /timed out/)
})

test('advice: a full disk shows its size', async t => {
  const { ui } = await begin(t, orders, ['disk 2 full-after=2000'])
  await ui.see('.in-force', /broker 2: full after 2\skB/)
})

test('advice: the hint about acks=1 leaves a complete audit green', async t => {
  const { cluster, ui, shell } = await begin(t, orders)
  await cluster.send(1, [{ value: 'a book' }])
  await shell('crash orders/0')
  await ui.see('aside .note', 'does not test acks=1')
  await ui.see('.finding.good')
})
