// Tests that the page says why records are unreadable, and what it does not know.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { folder, freePort, open, orders, start } from './harness.mjs'

test('Cluster and Records have the sentence of status for a partition in trouble', async t => {
  const cluster = await start(t, 'serve', ...orders, '--set=min.insync.replicas=2'), ui = await open(t, cluster.url)
  /** @param {RegExp} words */
  const expectSentence = async words => {
    const sentence = (await cluster.command('status')).split('\n').find(line => words.test(line))
    assert.ok(sentence)
    for (const tab of ['Cluster', 'Records']) {
      await ui.press(tab)
      await ui.see(`#${tab} .problem`, sentence)
      await ui.shoot(`trouble-${tab}`)
    }
    await ui.see('.note', 'No readable records.')
  }
  await cluster.command('crash', '1', '2')
  await ui.press('Write a record')
  await ui.submit()
  await expectSentence(/1 of the 2 in-sync replicas.*1 record is unreadable/)
  await cluster.command('crash', '0')
  await expectSentence(/has no leader/)
})

test('the logs of stopped brokers are drawn as their files have them', async t => {
  const cluster = await start(t, 'serve', ...orders)
  await cluster.send(-1, [{ value: 'on all' }])
  await cluster.command('crash', '2')
  const ui = await open(t, cluster.url)
  await ui.see('td:last-child .cell.down', 'on all')
  await cluster.send(-1, Array.from({ length: 20 }, (_, i) => ({ value: `order ${i + 1}` })))
  await cluster.command('crash', '1', '0')
  await cluster.command('restart', '2')
  for (const when of ['while it was open', 'after a reload']) {
    for (const column of [2, 3]) await ui.see(`td:nth-child(${column}) .cell.down`, 'order 20')
    await ui.see('.logs th', /broker 2 out of sync 20\sbehind/)
    assert.equal(await ui.page.locator('.alone').count(), 0, when)
    await ui.page.reload()
  }
  await ui.see('.cell.down')
  await ui.shoot('stopped')
})

test('a log that cannot be read is unknown, and makes no record "only here"', async t => {
  const cluster = await start(t, 'serve', ...orders), ui = await open(t, cluster.url)
  await ui.page.route(/api\/stopped/, route => route.fulfill({ status: 400, body: 'the file is damaged' }))
  await cluster.send(-1, [{ value: 'on all' }])
  await cluster.command('crash', '1', '0')
  await cluster.command('crash', '2')
  await cluster.command('restart', '0')
  await ui.page.reload()
  await ui.see('.logs th', /broker 1 down log\sunknown/)
  await ui.see('.cell.unknown')
  await ui.see('.cell', 'on all')
  assert.equal(await ui.page.locator('.alone').count(), 0)
})

test('an audit that is paused or waits is not green, and says why', async t => {
  const cluster = await start(t, 'serve', ...orders, '--set=broker.session.timeout.ms=60000'), ui = await open(t, cluster.url)
  /** @type {[string[], string[], RegExp][]} */
  const obstacles = [
    [['disk 2 fail-read=50'], ['disk 2'], /paused.*failing read of broker 2/],
    [['pause orders/0'], ['resume orders/0'], /taking long.*waits for elections/],
    [['crash 0 1 2 controller'], ['restart controller 0 1 2'], /paused until a node is back/],
  ]
  for (const [causes, cures, reason] of obstacles) {
    await ui.see('.finding.good')
    for (const command of causes) await cluster.command(...command.split(' '))
    await ui.see('aside .finding.warn', reason)
    assert.equal(await ui.page.locator('.finding.good').count(), 0)
    await ui.shoot('audit-paused')
    for (const command of cures) await cluster.command(...command.split(' '))
  }
  await ui.see('.finding.good')
})

test('a frozen cluster does not look healthy', async t => {
  const cluster = await start(t, 'serve', ...orders), ui = await open(t, cluster.url)
  await ui.see('.finding.good')
  process.kill(Number(cluster.pid), 'SIGSTOP')
  await ui.see('#offline:visible', /does not respond.*as it was at \d{4}-/)
  await ui.see('.finding.warn', 'The audit is paused')
  await ui.shoot('frozen')
  process.kill(Number(cluster.pid), 'SIGCONT')
  await ui.see('.finding.good')
  await ui.page.locator('#offline').waitFor({ state: 'hidden' })

  await ui.press('Write a record')
  await cluster.stop()
  await ui.press('Write')
  await ui.see('dialog .problem', 'The cluster does not respond.')
})

test('a record that has survived a restart is not called gone', async t => {
  const args = ['serve', '--brokers=1', '--data-dir', join(folder, 'survivor'), '--no-sync', `--console=${await freePort()}`]
  const first = await start(t, ...args, '--topic=orders'), ui = await open(t, `${first.url}#Records/orders/0`)
  await first.command('produce', 'orders', 'a book')
  await ui.page.locator('#text').fill('book')
  await ui.press('Find')
  await ui.see('.progress', 'found 1')
  await ui.press('Open offset 0')
  // The page would reload itself as soon as it sees the status of another run.
  const status = await (await ui.page.waitForResponse(/api\/status/)).json()
  await ui.page.route(/api\/status/, route => route.fulfill({ json: status }))
  await first.stop()
  await (await start(t, ...args)).command('wait', 'healthy')
  for (let checks = 0; checks < 2; checks++) await ui.page.waitForResponse(/api\/recheck/, { timeout: 10000 })
  assert.equal(await ui.page.getByText('no longer has').count(), 0)
  await ui.see('dialog', 'a book')
})

test('a record above the high watermark of a restarted leader is not called gone', async t => {
  const cluster = await start(t, 'serve', ...orders, '--set=min.insync.replicas=3', '--set=replica.high.watermark.checkpoint.interval.ms=600000')
  const ui = await open(t, `${cluster.url}#Records/orders/0`)
  await cluster.command('produce', 'orders', 'a book')
  await ui.see('td', 'a book')
  await ui.press('Pause')
  for (const command of ['crash 2 1 0', 'restart 0', 'elect --unclean orders/0']) await cluster.command(...command.split(' '))
  await ui.see('.problem', '1 record is unreadable')
  await ui.page.waitForResponse(/api\/recheck/)
  await ui.see('.problem', 'hides 1 record')
  await cluster.command('restart', '1', '2')
  await ui.see('td', 'a book')
})

test('a record shows its tombstone, and each hit of a search', async t => {
  const cluster = await start(t, 'serve', '--brokers=1', '--topic=orders'), ui = await open(t, `${cluster.url}#Records/orders/0`)
  await cluster.send(-1, [{ key: 'k', value: null }, { value: '{"id":7}' }, { value: `${'x'.repeat(70000)}"id":7` }])
  await ui.press('Open offset 0')
  await ui.see('dialog h3', 'tombstone')
  await ui.press('Close')
  await ui.page.locator('#text').fill('"id":7')
  await ui.press('Find')
  await ui.see('.progress', 'found 2')
  assert.equal(await ui.page.locator('td mark').count(), 2)
  for (const offset of [1, 2]) {
    await ui.press(`Open offset ${offset}`)
    await ui.see('dialog mark', '"id":7')
    await ui.press('Close')
  }
})

test('behind a proxy, the page writes, breaks requests, and notices a frozen cluster', async t => {
  const behind = await start(t, 'serve', ...orders, '--set=min.insync.replicas=3')
  const proxy = await start(t, 'proxy', `--to=${behind.bootstrap}`), ui = await open(t, proxy.url)
  await ui.press('Write a record')
  await ui.submit()
  await ui.see('.watermark', 'high watermark 1')
  await ui.press('fault add')
  await ui.submit({ '--api': 'Produce', '--effect': 'lose-answer' })
  await proxy.send(-1, [{ value: 'a pen' }])
  await ui.see('.finding', /1 record duplicated.*a pen/)
  assert.match(await ui.verdict(), /does not reproduce the duplicated records in orders\/0. It lacks the requests of shop/)
  await ui.press('Close')

  await behind.command('crash', '2')
  await ui.see('.problem', '2 of the 3 in-sync replicas')
  await ui.see('.logs th', /broker 2 down log\sunknown/)
  await ui.shoot('proxy')
  process.kill(Number(behind.pid), 'SIGSTOP')
  await ui.page.getByText(/does not respond|no broker responds/).first().waitFor()
  process.kill(Number(behind.pid), 'SIGCONT')
})
