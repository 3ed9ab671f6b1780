// Tests what the page says and copies during an outage, and that it stays usable while the cluster is busy.

import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { folder, open, orders, run, start } from './harness.mjs'

const twoInSync = [...orders, '--set=min.insync.replicas=2']

/** @param {import('node:test').TestContext} t @param {string[]} flags */
async function begin(t, flags, tab = 'Cluster') {
  const cluster = await start(t, 'serve', ...flags)
  return { cluster, ui: await open(t, `${cluster.url}#${tab}/orders/0`) }
}

/** Sends a record with acks=all, and retries it for a minute. @param {import('node:test').TestContext} t @param {Awaited<ReturnType<typeof start>>} cluster */
async function keepSending(t, cluster) {
  const producer = cluster.client().producer({ retry: { retries: 300, initialRetryTime: 200, maxRetryTime: 200 } })
  t.after(() => producer.disconnect())
  await producer.connect()
  return { stored: producer.send({ topic: 'orders', acks: -1, messages: [{ value: 'a book' }] }) }
}

test('outage: after a power cut, the page first names the way that keeps the record', async t => {
  const { cluster, ui } = await begin(t, orders)
  for (const line of ['produce orders book', 'crash 0', 'power-off 1', 'power-off 2']) await cluster.command(...line.split(' '))
  await ui.see('.problem', /first bring back broker 0, then run minikafka elect orders.0 --unclean.*at the risk of losing them, bring back broker 2/)
  await ui.act('restart', '[aria-label="broker 0"]')
  await cluster.command('elect', 'orders/0', '--unclean')
  await ui.see('.watermark', 'high watermark 1')
})

test('outage: the page names the fault that keeps a follower out of the ISR', async t => {
  const { cluster, ui } = await begin(t, ['--topic=orders=0:1', '--set=min.insync.replicas=2'])
  for (const line of ['hold orders/0', 'disk 1 full-after=1', 'cut 0 1', 'produce orders --acks=1 book']) await cluster.command(...line.split(' '))
  await ui.see('.problem', ': repair the disk of broker 1, then heal all links, then release its held followers, or lower')
  for (const name of ['repair the disk', 'heal all links', 'release']) await ui.act(name, '[aria-label="Faults in force"]')
  await ui.see('.watermark', 'high watermark 1')
})

test('outage: a copy has a place for a program that has written before the first click, and both languages fail without it', async t => {
  const { cluster, ui } = await begin(t, orders)
  await cluster.send(-1, [{ value: 'a book' }])
  for (const verb of ['crash', 'restart']) await ui.act(verb, '[aria-label="broker 1"]')
  assert.match(await ui.verdict(), /fails until you run your program/)
  await ui.see('.verdict .warn')
  await ui.press('Close')
  const script = await ui.copy('Shell script'), file = join(folder, 'blank_test.go')
  assert.match(script, /# Run your program here.*\nminikafka crash 1/)
  await writeFile(file, await ui.copy('Go test'))
  const [shell, go] = await Promise.all([run('sh', '-c', script), run('go', 'test', '-count=1', file)])
  assert.equal(shell.code, 1, shell.output)
  assert.match(go.output, /no record was sent.*FAIL/s)
})

test('outage: a record that its client retries is not stored yet, and the copy runs the program before the repair', async t => {
  const { cluster, ui } = await begin(t, twoInSync)
  for (const id of [1, 2]) await ui.act('crash', `[aria-label="broker ${id}"]`)
  const { stored } = await keepSending(t, cluster)
  await ui.see('.finding.warn', '1 record not stored yet')
  assert.doesNotMatch(await ui.page.locator('.findings').innerText(), /abandoned|timeout|retries/)
  assert.match(await cluster.command('audit'), /abandoned/i)
  await ui.act('restart', '[aria-label="broker 1"]')
  await stored
  await ui.see('.finding.good')
  assert.match(await ui.copy('Shell script'), /crash 2\n(.*wait.*\n)*# Run your program here.*\n(.*wait.*\n)*minikafka restart 1/)
})

test('outage: a record that no client retries is abandoned, also during an outage', async t => {
  const { cluster, ui } = await begin(t, twoInSync)
  await cluster.command('fault', 'add', '--api=Produce', '--error=INVALID_RECORD')
  await cluster.command('crash', '1', '2')
  await assert.rejects(cluster.send(-1, [{ value: 'a book' }]))
  await ui.see('.problem', 'acks=all is refused')
  await ui.see('.finding.bad', '1 record abandoned')
})

test('outage: a copy waits for no ISR that the page has seen in passing', async t => {
  const { ui } = await begin(t, ['--topic=orders=0:1:2'])
  // With Kafka's timings, sessions end between the clicks. Each row has the brokers that were down before a click, and the ISR.
  /** @type {[string, number[], number[]][]} */
  const rows = [
    ['crash 0', [], [0, 1, 2]], ['crash 1', [0], [0, 1, 2]], ['crash 2', [0, 1], [1, 2]],
    ['restart 2', [0, 1, 2], [2]], ['restart 1', [0, 1], [2]], ['restart 0', [0], [2]], ['', [], [0, 1, 2]],
  ]
  const moments = rows.map(([line, down, isr], timeMs) => ({
    timeMs, accidents: [], cut: [], batches: 0, command: line ? { verb: line.split(' ')[0], args: [line.split(' ')[1]] } : undefined,
    states: Object.fromEntries([0, 1, 2].map(id => [id, down.includes(id) ? 'crashed' : 'running'])),
    partitions: [{ topic: 'orders', partition: 0, replicas: [0, 1, 2], leader: isr[0], isr, logs: [] }],
  }))
  const waits = await ui.page.evaluate(async ({ module, clicks, now }) => {
    /** @type {{steps: {verb: string, args: string[]}[]}} */
    const { steps } = (await import(module)).replay({ brokers: [0, 1, 2], controllers: 1, topics: [], clicks }, now)
    return steps.filter(s => s.verb.startsWith('wait')).map(s => s.args.join(' '))
  }, { module: './replay.js', clicks: moments.slice(0, -1), now: moments.at(-1) })
  assert.deepEqual(waits, ['orders/0 0 1 2'])
})

test('a record opens although others arrive during the click, and has the focus again after Escape', async t => {
  const { cluster, ui } = await begin(t, ['--brokers=1', '--topic=orders'], 'Records')
  /** Waits until the page has got new records, and has had the time to draw them. @param {string} value */
  const arrive = async value => {
    const hasValue = async (/** @type {import('playwright-core').Response} */ r) => r.url().endsWith('api/records') && (await r.text()).includes(btoa(value))
    await Promise.all([ui.page.waitForResponse(hasValue), cluster.command('produce', 'orders', 'other', value)])
    await ui.page.waitForResponse(/api\/records/)
  }
  await arrive('the first')
  await ui.page.getByLabel('Open offset 1').hover()
  await ui.page.mouse.down()
  await arrive('the second')
  await ui.page.mouse.up()
  await ui.see('dialog h2', 'orders/0, offset 1')
  await arrive('the third')
  await ui.see('[aria-label="Open offset 5"]')
  await ui.page.keyboard.press('Escape')
  await ui.see('[aria-label="Open offset 1"]:focus')
})

test('outage: saving a value without a leader fails at once, and a search marks an escaped hit behind the part that is shown', async t => {
  const { cluster, ui } = await begin(t, ['--brokers=2', '--topic=orders=0'], 'Records')
  await cluster.send(-1, [{ value: `${'x'.repeat(70000)} M\\u00fcller` }])
  await ui.page.locator('#text').fill('Müller')
  await ui.press('Find')
  await ui.see('td mark', 'M\\u00fcller')
  await ui.press('Open offset 0')
  await cluster.command('crash', '0')
  await ui.see('.problem', 'has no leader')
  await ui.press('Save the value')
  await ui.see('#toast', 'orders/0 has no leader')
})

test('a count with a leading zero is decimal in Go', async t => {
  const { ui } = await begin(t, ['--brokers=1', '--topic=orders'])
  await ui.press('fault add', '.verbs')
  await ui.submit({ '--error': 'NOT_ENOUGH_REPLICAS', '--count': '08' })
  assert.match(await ui.copy('Go test'), /Count: 8\b/)
})
