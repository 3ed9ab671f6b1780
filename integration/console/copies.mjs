// Tests that a copied test fails for the findings on the page and for nothing else, or that the dialog says why not.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { freePort, open, orders, repeat, start } from './harness.mjs'

/** @typedef {Awaited<ReturnType<typeof open>>} UI */

/** @param {import('node:test').TestContext} t @param {string[]} args */
async function begin(t, ...args) {
  const cluster = await start(t, 'serve', ...orders, ...args), ui = await open(t, `${cluster.url}#Cluster/orders/0`)
  return { cluster, ui }
}

/** @param {UI} ui @param {Record<string, string>} [values] */
async function write(ui, values) {
  await ui.press('Write a record')
  await ui.submit(values)
}

/** @param {UI} ui */
async function forget(ui) {
  await ui.press('Copy as test')
  await ui.press('Forget the clicks')
}

/** @param {UI} ui @param {number} id the number of the accident */
const repaired = (ui, id) => ui.page.waitForResponse(async response =>
  response.url().endsWith('api/status') && (await response.json().catch(() => ({}))).accidents?.[id - 1]?.state === 'repaired')

/** Expects that the dialog promises a finding, and that both copies keep the promise. @param {UI} ui @param {RegExp} finding */
async function expectFailure(ui, finding) {
  assert.match(await ui.verdict(), /^On a new cluster, the test has failed for/)
  await ui.shoot('copy')
  await ui.press('Close')
  return repeat(ui, finding)
}

test('the copies have a write that has failed, and its repetition', async t => {
  const { ui } = await begin(t)
  await ui.arm('crash-before-answer')
  await ui.press('Write a record')
  await ui.press('Write')
  await ui.see('dialog .problem', /./)
  await ui.submit()
  await ui.press('Audit now')
  await ui.see('.finding.bad', /duplicated/)
  await expectFailure(ui, /duplicated/i)
})

test('the copies have a loss after "Forget the clicks" that has the cause of an earlier one', async t => {
  const { cluster, ui } = await begin(t)
  for (const [i, value] of ['a book', 'a pen'].entries()) {
    await ui.arm('crash-before-replication')
    await cluster.send(1, Array.from({ length: 6 }, () => ({ value })))
    await repaired(ui, i + 1)
    await cluster.command('elect', 'orders/0')
    if (i === 0) await forget(ui)
  }
  assert.doesNotMatch(await expectFailure(ui, /Lost: .*a pen/), /a book/)
})

test('the copies have the loss of a value that was also clicked', async t => {
  const { cluster, ui } = await begin(t)
  await write(ui)
  await ui.act('hold')
  await cluster.send(1, [{ value: 'a book' }])
  await ui.act('crash', '[aria-label="broker 0"]')
  await ui.see('.finding', '1 record lost')
  await expectFailure(ui, /Lost: .*a book/)
})

test('the copies have the configs of topics and brokers, also after a crash of all nodes', async t => {
  const { cluster, ui } = await begin(t, '--set=min.insync.replicas=2', '--set=1:num.io.threads=3', '--set=ssl.key.password=secret', '--set=inter.broker.listener.name=PLAINTEXT')
  await cluster.command('topics', 'alter', 'orders', '--set=retention.ms=86400001')
  await ui.arm('crash-before-replication')
  await write(ui)
  await repaired(ui, 1)
  await ui.see('.finding', '1 record lost')
  await ui.press('crash', '.verbs')
  await ui.submit({ node: '0 1 2 controller' })
  await ui.see('main', 'All nodes are down')
  const script = await expectFailure(ui, /Lost: .*a book/)
  assert.match(script, /run .*--set=min.insync.replicas=2.*--set=1:num.io.threads=3.*\n.*create.*--set=retention.ms=86400001/)
  assert.doesNotMatch(script, /secret|listener/)
})

test("the copies have a topic's config that overrides the brokers' with Kafka's default", async t => {
  const { cluster, ui } = await begin(t, '--set=min.insync.replicas=2')
  await cluster.command('topics', 'alter', 'orders', '--set=min.insync.replicas=1')
  await write(ui)
  assert.match(await ui.copy('Shell script'), /create --set=min.insync.replicas=1 orders/)
})

test('the copies leave the address of a restarted broker to the cluster on the page', async t => {
  const { ui } = await begin(t)
  await ui.act('crash', '[aria-label="broker 2"]')
  await ui.press('restart', '.verbs')
  await ui.submit({ node: '2', '--listen': `127.0.0.1:${await freePort()}` })
  assert.match(await ui.verdict(), /^On a new cluster, the test has passed/)
  await ui.press('Close')
  await repeat(ui)
})

test('a write to another topic does not pass for the record of an accident', async t => {
  const { cluster, ui } = await begin(t, '--topic=other')
  await ui.arm('crash-before-replication')
  await ui.page.getByLabel('Topic', { exact: true }).selectOption('other')
  await write(ui, { value: 'elsewhere' })
  await cluster.send(1, [{ value: 'a book' }])
  await repaired(ui, 1)
  await expectFailure(ui, /Lost: .*a book/)
})

test('the copies pass with clicks that change nothing, and with faults from before the first click', async t => {
  const { ui } = await begin(t)
  await ui.act('hold')
  await ui.act('crash', '[aria-label="broker 2"]')
  await forget(ui)
  for (const [verb, node] of [['crash', '2'], ['restart', '1'], ['restart', '2']]) {
    await ui.press(verb, '.verbs')
    await ui.submit({ node })
  }
  await ui.act('release', '.verbs')
  assert.match(await ui.verdict(), /^On a new cluster, the test has passed/)
  await ui.press('Copy')
  await ui.see('dialog', 'Copied.')
  await ui.page.getByLabel('Language').selectOption('Go test')
  assert.equal(await ui.page.getByText('Copied.').count(), 0)
  await ui.press('Close')
  await repeat(ui)
})

test('the copies lose a tombstone, an empty value and binary bytes as they were', async t => {
  const { cluster, ui } = await begin(t)
  await ui.arm('crash-before-replication')
  await cluster.send(1, [{ key: 'gone', value: null }, { key: 'empty', value: '' }, { key: Buffer.from([255]), value: Buffer.from([0, 254]) }])
  await ui.see('.finding .cell', 'gone = tombstone')
  const script = await expectFailure(ui, /Lost: /)
  for (const record of ['{"key":"gone","value":null}', '{"key":"empty","value":""}', '{"key_base64":"/w==","value_base64":"AP4="}']) {
    assert.ok(script.includes(record), script)
  }
})

test('the dialog says which finding the clicks do not reproduce, and what is missing', async t => {
  const { cluster, ui } = await begin(t)
  await ui.act('hold')
  await write(ui)
  await cluster.command('crash', '0')
  await ui.see('.finding', '1 record lost')
  assert.match(await ui.verdict(), /does not reproduce the lost records in orders\/0. It lacks .*in a shell/)
  await ui.shoot('copy-lacks')
  await ui.press('Forget the clicks')
  await ui.act('release', '.verbs')
  assert.match(await ui.verdict(), /does not reproduce the lost records in orders\/0. That has happened before the first click/)
})
