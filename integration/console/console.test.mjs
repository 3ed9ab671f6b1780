import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { test } from 'node:test'
import './actions.mjs'
import './advice.mjs'
import './copies.mjs'
import './crowd.mjs'
import './guide.mjs'
import './knowledge.mjs'
import './outages.mjs'
import './project.mjs'
import './sequences.mjs'
import './truth.mjs'
import { browser, folder, open, orders, repeat, run, start } from './harness.mjs'

const markup = '<img src=x onerror=alert(1)>'

test('a click loses a record, and the copies lose it again', async t => {
  const cluster = await start(t, 'serve', ...orders), ui = await open(t, cluster.url)
  await cluster.send(-1, [{ value: 'a pen' }])
  await ui.see('.watermark', 'high watermark 1')
  await ui.arm('crash-before-replication')
  await cluster.send(1, [{ value: 'a book' }])
  await ui.see('.finding', /1 record lost.*a book.*shop acks=1.*acks: -1/)
  await ui.see('.truncated', 'removes offset 1')
  await ui.see('.logs th', 'broker 1 leader')
  await ui.page.reload()
  await repeat(ui, /Lost: .*a book/)
})

test('the copies repeat a duplicate, and write a record of the page once', async t => {
  const cluster = await start(t, 'serve', ...orders), ui = await open(t, cluster.url)
  await ui.arm('crash-before-answer')
  await cluster.send(-1, [{ value: 'a book' }])
  await ui.see('.finding', /1 record duplicated.*a book/)
  await ui.see('.in-force', 'repaired')
  await ui.arm('crash-before-replication')
  await ui.press('Write a record')
  await ui.submit({ value: markup.padEnd(500, '.') })
  await ui.see('.finding', markup)
  assert.equal((await repeat(ui, /Duplicated: .*a book/)).match(/<img/g)?.length, 1)
})

test('a record that only the leader has is marked, and then truncated', async t => {
  const cluster = await start(t, 'serve', ...orders), ui = await open(t, cluster.url)
  await cluster.send(-1, [{ value: 'a pen' }])
  await ui.see('.watermark', 'high watermark 1')
  await ui.press('hold')
  await ui.see('.in-force', 'held')
  await cluster.send(1, [{ value: 'a book' }])
  await ui.see('.watermark + tr .alone', 'a book')
  assert.equal(await ui.page.locator('.alone').count(), 1)
  await ui.press('crash', '[aria-label="broker 0"]')
  await ui.see('.alone.down', 'a book')
  await ui.see('.logs th', 'broker 1 leader')
  await ui.press('release', '.in-force')
  await ui.press('restart', '[aria-label="broker 0"]')
  await ui.see('.truncated', 'removes offset 1')
  await ui.page.locator('.alone').waitFor({ state: 'detached' })
  await repeat(ui, /Lost: .*a book/)
})

test('every fault and accident is a click, and runs as a test', async t => {
  const cluster = await start(t, 'serve', ...orders), ui = await open(t, cluster.url)
  /** @type {{name: string, kind?: string, undo?: string, args: {type: string}[]}[]} */
  const verbs = JSON.parse(await cluster.command('verbs', '--json'))
  await ui.press('Write a record') // Without a record, a script with a place for a program fails.
  await ui.page.getByLabel('acks').selectOption('all')
  await ui.submit()
  await ui.page.getByText('Choose the target').press('Enter')
  await ui.page.getByLabel('outage').fill('1.5s')
  for (const { name } of verbs.filter(v => v.kind === 'accident')) await ui.arm(name.split(' ')[1])
  const two = { node: '2' }
  const takesNode = (/** @type {string} */ name) => verbs.some(v => v.name === name && v.args.length === 1 && v.args[0].type === 'node')
  // Each fault of a node that has no click below is caused on broker 2, and undone.
  const ofNodes = verbs
    .filter(v => v.kind === 'fault' && takesNode(v.name) && !['crash', 'isolate', 'split'].includes(v.name))
    .flatMap(v => v.undo ? [v.name, v.undo] : [v.name])
    .map(name => /** @type {[string, Record<string, string>?]} */ (takesNode(name) ? [name, two] : [name]))
  /** @type {[string, Record<string, string>?][]} */
  const clicks = [
    ['accident end', {}], ['crash', { node: '0' }], ['restart', { node: '0' }], ['elect', {}], ['move', { target: 'orders-0', broker: '1' }],
    ['add'], ['remove', { broker: '3' }], ['hold'], ['release'], ['disk', { 'fault=value': 'slow-reads=1ms' }],
    ['fault add', { '--api': 'Fetch', '--client-id': `'"$(exit 9)`, '--delay-answer': '1s', '--count': 'always' }], ['fault remove', {}],
    ...ofNodes,
    ['delay', {}], ['lose', {}], ['cut', {}], ['isolate', two], ['split', { node: '0,1 2' }], ['heal'], ['chaos', { time: '100ms' }],
  ]
  // A click that takes long first gets a ticket.
  const outcome = () => ui.page.waitForResponse(async r => /api\/(do|outcome)/.test(r.url()) && !(await r.json()).ticket)
  for (const [verb, values] of clicks) {
    const [response] = await Promise.all([outcome(), ui.press(verb, '.verbs').then(() => values && ui.submit(values))])
    assert.equal((await response.json()).error, undefined)
    if (verb === 'crash') await ui.see('.badge', 'ISR 1, 2')
    if (verb === 'restart') await cluster.command('wait', 'isr', 'orders/0')
    if (verb === 'cut') await ui.see('path.cut')
  }
  const script = await repeat(ui)
  for (const { name } of verbs.filter(v => v.kind)) assert.ok(script.includes(`minikafka ${name}`), name)
})

test('from an empty cluster to a record, by keyboard', async t => {
  const cluster = await start(t, 'serve', '--brokers=1'), ui = await open(t, cluster.url), { keyboard } = ui.page
  await ui.see('.welcome', cluster.bootstrap)
  for (let tabs = 0; await ui.page.evaluate(() => document.activeElement?.textContent) !== 'Create a topic'; tabs++) {
    assert.ok(tabs < 20)
    await keyboard.press('Tab')
  }
  await keyboard.type('\norders')
  await ui.submit({ configs: 'retention.ms=86400000' })
  const value = `-'"\\ $(exit 9)\nSTEPS\nexit 9 ü`
  for (const key of ['', 'k']) {
    await ui.press('Write a record')
    await ui.submit({ value, key, headers: key && 'trace=a=b' })
  }
  await ui.see('.watermark', 'high watermark 2')
  await ui.see(':focus', 'Write a record')
  await ui.press('Write a record')
  await ui.page.getByLabel('Format').selectOption('hexadecimal')
  await ui.page.getByLabel('Value').fill('0')
  await ui.press('Write')
  await ui.see('dialog [role=alert]', 'pairs of hexadecimal digits')
  await ui.submit({ value: '00 ff' })
  await ui.press('Topics')
  await ui.see('tr', 'retention.ms86400000 not the default')

  const parse = (/** @type {string} */ output) => JSON.parse(output.slice(output.indexOf('[')), (name, v) => name === 'time' ? undefined : v)
  const stored = parse(await cluster.command('records', 'orders', '--json'))
  assert.deepEqual([stored[0].value, stored[1].headers, stored[2].value_base64], [value, [{ key: 'trace', value: 'a=b' }], 'AP8='])
  const script = (await repeat(ui)).replace(/^STEPS_$/m, 'minikafka records orders --json\n$&')
  assert.deepEqual(parse((await run('sh', '-c', script)).output), stored)

  await ui.press('Cluster')
  for (const node of ['broker 0', 'controller 0']) await ui.press('crash', `[aria-label="${node}"]`)
  await ui.see('main', 'All nodes are down')
  await ui.see('#toast', 'crashed')
  assert.match(await ui.copy('Shell script'), /minikafka crash/)
})

for (const command of ['serve', 'proxy']) {
  test(`${command}: records, groups and producers, with markup as text`, async t => {
    const behind = await start(t, 'serve', ...orders, '--set=offsets.topic.num.partitions=1')
    const cluster = command === 'serve' ? behind : await start(t, 'proxy', `--to=${behind.bootstrap}`)
    const ui = await open(t, cluster.url), minute = Math.floor(Date.now() / 60000) * 60000
    /** @param {string} tab @param {string} selector @param {string | RegExp} text */
    const visit = async (tab, selector, text) => {
      await ui.press(tab)
      await ui.see(selector, text)
      assert.equal(await ui.page.locator('img[src=x]').count(), 0)
      assert.ok(await ui.page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), `${tab} is too wide`)
    }
    await ui.page.setViewportSize({ width: 400, height: 800 })
    await visit('Records', 'main', 'Waiting for records')
    await cluster.send(1, [
      { key: markup, value: markup, headers: { [markup]: markup }, timestamp: `${minute - 1}` },
      { value: '{"id":12345678901234567890}', timestamp: `${minute - 1}` },
      { value: Buffer.from([0, 255]), timestamp: `${minute}` },
    ], markup)
    await ui.see('td', `${markup}: ${markup}`)
    await ui.press('Open offset 1')
    assert.equal(await ui.page.locator('dialog pre').last().textContent(), '{\n  "id": 12345678901234567890\n}')
    await ui.press('Close')
    for (const [from, at, first] of [['offset', '1', '"id"'], ['time', new Date(minute).toJSON().slice(0, 16), '0x00 ff']]) {
      await ui.page.getByLabel('From').selectOption(from)
      await ui.page.locator(`input#${from}`).fill(at)
      await ui.press('Show')
      await ui.see('tbody tr:first-child', first)
    }
    await visit('Cluster', '.cell', command === 'serve' ? markup : 'record')
    assert.equal(await ui.page.locator('.accidents').count(), command === 'serve' ? 1 : 0)
    await visit('Producers', 'tr', `${markup}1no313`)
    await visit('Topics', 'td', 'cleanup.policy')

    const consumer = cluster.client(markup).consumer({ groupId: markup, maxWaitTimeInMs: 100 })
    try {
      await consumer.subscribe({ topic: 'orders' })
      await consumer.run({ autoCommit: false, eachMessage: async () => {} })
      await consumer.commitOffsets([{ topic: 'orders', partition: 0, offset: '1' }])
      await visit('Groups', '.card', /<img.*lag 2.*<img.*orders: 0/)
    } finally {
      await consumer.disconnect()
    }
    assert.deepEqual(await cluster.stop(), [0, null])
    await ui.see('#offline:visible')
  })
}

test('without a coordinator, the page does not say that there are no groups', async t => {
  const cluster = await start(t, 'serve', '--brokers=1', '--topic=orders', '--set=offsets.topic.num.partitions=1')
  await cluster.command('groups', 'reset', 'billing', 'orders')
  await cluster.command('crash', '0')
  const ui = await open(t, cluster.url)
  await ui.press('Topics')
  await ui.see('tr', 'orders11––no leader')
  await ui.press('Groups')
  await ui.see('.problem', '__consumer_offsets/0 has no running leader')
  assert.equal(await ui.page.getByText('No groups').count(), 0)
  await cluster.command('restart', '0')
  await ui.see('tr', 'billing')
  await cluster.command('crash', '0')
  await ui.see('.card', /billing.*may be out of date/)
})

test('a group says whom it waits for', async t => {
  const cluster = await start(t, 'serve', '--brokers=1', '--topic=orders')
  await cluster.send(1, [{ value: 'a book' }])
  const [busy, next] = ['busy', 'next'].map(id => cluster.client(id).consumer({ groupId: 'billing', sessionTimeout: 60000, maxWaitTimeInMs: 100 }))
  for (const consumer of [busy, next]) await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  const handler = new EventTarget(), began = once(handler, 'began'), released = once(handler, 'released')
  await busy.run({
    async eachMessage() {
      handler.dispatchEvent(new Event('began'))
      await released
    },
  })
  await began
  const joined = next.run({ eachMessage: async () => {} })
  try {
    const ui = await open(t, cluster.url)
    await ui.press('Groups')
    await ui.see('.note', /The group waits for busy-.* of the client busy, for \d+ s more/)
  } finally {
    handler.dispatchEvent(new Event('released'))
    await joined
    await Promise.all([busy.disconnect(), next.disconnect()])
  }
})

test('a key chooses the partition, times have one zone, and a schema id is shown', async t => {
  const cluster = await start(t, 'serve', '--brokers=1', '--topic=orders:6,retention.ms=-1'), ui = await open(t, cluster.url, 'Asia/Tokyo')
  const timestamp = `${Date.parse('2020-01-31T20:00:00Z')}`, header = '\0\0\0\x01\x02'
  await cluster.send(1, [{ partition: 0, timestamp, value: `${header}{"id":1}` }, { partition: 0, timestamp, value: `${header}\x0ca book\x02` }])
  await ui.press('Records')
  await ui.see('th', 'Time (Asia/Tokyo)')
  await ui.see('tr', /2020-02-01 05:00:00.000.*schema 258 \| .a book/)
  await ui.press('Open offset 0')
  await ui.see('dialog', /2020-02-01 05:00:00.000, Asia.Tokyo.*Schema id 258.*"id": 1/s)
  await ui.press('Close')

  await cluster.send(1, [{ key: 'k', value: 'of a producer' }])
  await ui.press('Write a record')
  await ui.shoot('write')
  await ui.submit({ key: 'k', value: 'of the page' })
  await ui.see('td', 'of the page')
  await ui.shoot('records')
  assert.equal(await cluster.command('records', 'orders/2'), 'of a producer\nof the page\n')
  await ui.press('Cluster')
  await ui.press('crash', '[aria-label="broker 0"]')
  await ui.see('.timeline .day', /^\d{4}-\d\d-\d\d, Asia.Tokyo$/)
  await ui.shoot('timeline')
})

test('a laptop shows ten records with trace headers, in aligned cells', async t => {
  const cluster = await start(t, 'serve', ...orders), ui = await open(t, cluster.url)
  const browserBars = 130
  await ui.page.setViewportSize({ width: 1366, height: 768 - browserBars })
  const trace = { traceparent: '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01', tracestate: 'shop=t61rcWkgMzE', __TypeId__: 'com.example.Order' }
  await cluster.send(-1, Array.from({ length: 20 }, (_, i) => ({
    key: [`customer-${1000 + i}`, crypto.randomUUID(), null][i % 3],
    value: JSON.stringify({ id: `order-${i}`, items: ['a book', 'a pen'], state: 'paid', to: 'Main Street 1, Springfield' }, null, i % 2),
    headers: i % 5 > 0 ? trace : {},
  })))
  await ui.press('Records')
  await ui.see('#Records td', 'order-19')
  await ui.see('.headers[title*="com.example.Order"]', /traceparent: 00-4bf9.*\+2/)
  await ui.shoot('laptop')
  const rows = await ui.page.locator('#Records tbody tr').evaluateAll(all => all.map(row => {
    const { bottom, height } = row.getBoundingClientRect()
    return { height, isVisible: bottom <= window.innerHeight }
  }))
  assert.ok(rows.filter(row => row.isVisible).length >= 10, JSON.stringify(rows))
  assert.ok(rows.every(row => Math.abs(row.height - rows[0].height) <= 2), JSON.stringify(rows))
  assert.ok(await ui.page.locator('#Records .scroll').evaluate(table => table.scrollWidth <= table.clientWidth), 'the table is too wide')

  for (const text of ['Street', '00f067aa0ba902b7', 'example.Order']) {
    await ui.page.locator('#text').fill(text)
    await ui.press('Find')
    await ui.see('mark', text)
    const isInCell = await ui.page.locator('mark').evaluateAll(all => all.every(hit =>
      hit.getBoundingClientRect().right <= (hit.closest('td')?.getBoundingClientRect().right ?? 0)))
    assert.ok(isInCell, `the hit ${text} is cut off`)
  }
  await ui.shoot('laptop-search')
})

test('a missing token, a foreign origin and a taken address are refused', async t => {
  const cluster = await start(t, 'serve', '--brokers=1'), page = await browser.newPage(), { origin, host } = new URL(cluster.url)
  assert.equal((await page.goto(origin))?.status(), 403)
  const foreign = createServer((_, response) => response.end('another site')).listen(0, '127.0.0.1')
  t.after(() => foreign.close())
  await once(foreign, 'listening')
  await page.goto(`http://127.0.0.1:${/** @type {import('node:net').AddressInfo} */ (foreign.address()).port}`)
  await page.evaluate(url => fetch(`${url}api/do`, { method: 'POST', mode: 'no-cors', body: '{"verb":"crash","args":["0"]}' }), cluster.url)
  assert.match(await cluster.command('status'), /broker 0 +running/)

  const serve = ['serve', '--listen=127.0.0.1:0', `--control=${folder}/socket`]
  assert.match((await run('minikafka', ...serve, `--console=${host}`)).output, /in use: choose another/)
  assert.match((await run('minikafka', ...serve, '--console', host)).output, /write --console=ADDRESS/)
})
