// Clusters that die, and signals for the command: .ci/packages node.
const assert = require('node:assert/strict')
const { spawn, spawnSync } = require('node:child_process')
const { once } = require('node:events')
const { existsSync, readFileSync } = require('node:fs')
const { createInterface } = require('node:readline')
const { test } = require('node:test')
const { Cluster, explore, withCluster } = require('minikafka')
const { end } = require('./node_shop/processes.js')

const steps = {
  sent: (kafka) => kafka.sent('orders', 'order-1'),
  expect: (kafka) => kafka.expect('orders', 1),
  records: (kafka) => kafka.records('orders'),
  audit: (kafka) => kafka.audit(),
  requireNoLoss: (kafka) => kafka.requireNoLoss(),
  finishTest: (kafka) => kafka.finishTest(),
  death: () => end('serve', 'SIGTERM'),
  sentDuringAudit: (kafka) => Promise.all([kafka.audit(), steps.sent(kafka)]),
  refusedSent: (kafka) => assert.throws(() => kafka.sent('orders', 1), TypeError),
  refusedExpect: (kafka) => assert.rejects(kafka.expect('orders', -1)),
  failedAudit: (kafka) => assert.rejects(kafka.audit()),
}
const failing = [
  'sent death', 'sent sent death', 'expect records death', 'sent audit sent death', 'sent death failedAudit',
  'sentDuringAudit death', 'sent audit death',
]
const passing = [
  'death', 'expect requireNoLoss death', 'sent finishTest death', 'refusedSent refusedExpect death',
]

for (const names of [...failing, ...passing]) {
  test(`a death fails only unchecked calls: ${names}`, async () => {
    const kafka = await Cluster.start({ brokers: 1, topics: ['orders:1'] })
    await kafka.produce('orders', 'order-1')
    for (const name of names.split(' ')) await steps[name](kafka)
    if (failing.includes(names)) await assert.rejects(kafka.close(), /process has died.*not checked/)
    await kafka.close()
  })
}

// Only the first call of sent is passed on at once, so the lost record is the second one.
for (const [ending, code] of [['', 1], ["process.kill(process.pid, 'SIGKILL')", null]]) {
  test(`the calls of an attached test that ends with "${ending}" are checked`, async () => {
    const kafka = await Cluster.start({ brokers: 1, topics: ['orders:1'] })
    const program = `require('minikafka').Cluster.attach().then(async (kafka) => {
      await kafka.produce('orders', 'order-1')
      kafka.sent('orders', 'order-1')
      kafka.sent('orders', 'order-2')
      ${ending}
    })`
    const { status, stderr } = spawnSync(process.execPath, ['-e', program], { env: { ...process.env, ...kafka.env }, encoding: 'utf8' })
    const failure = await kafka.close().catch(String)
    assert.equal(status, code)
    assert.match(code ? stderr : failure, /Lost: .*order-2/)
  })
}

test("a death does not hide the test's own error", (t) => {
  t.mock.method(console, 'error', () => {})
  return assert.rejects(withCluster(async (kafka) => {
    await kafka.expect('orders', 1)
    await end('serve', 'SIGKILL')
    throw new Error('its own reason')
  }), /its own reason/)
})

test('a death fails an explored test', () =>
  assert.rejects(explore(() => end('explore', 'SIGKILL')), /process has died/))

// A terminal signals the whole process group. After a second signal, the cluster would leave its files behind.
for (const [signal, to, exitCode] of [
  ['SIGINT', 'group', 0], ['SIGHUP', 'group', null], ['SIGINT', 'process and child', 0],
  ['SIGTERM', 'process', 0], ['SIGHUP', 'process', null], ['SIGKILL', 'process', null],
]) {
  test(`${signal} for the ${to} of cli.js ends the cluster cleanly`, { timeout: 120_000 }, async (t) => {
    const command = [require.resolve('minikafka/cli.js'), 'serve', '--json', '--listen=127.0.0.1:0']
    const cli = spawn(process.execPath, command, { detached: true, stdio: ['ignore', 'pipe', 'inherit'] })
    t.after(() => cli.stdout.closed || process.kill(-cli.pid, 'SIGKILL'))
    const [line] = await once(createInterface(cli.stdout), 'line')
    if (to === 'process and child') { // as from pkill, which leaves the process group alone
      process.kill(parseInt(readFileSync(`/proc/${cli.pid}/task/${cli.pid}/children`, 'utf8')), signal)
    }
    process.kill(to === 'group' ? -cli.pid : cli.pid, signal)
    const [code] = await once(cli, 'close') // The cluster keeps the output open until it ends.
    assert.equal(code, exitCode)
    assert.ok(!existsSync(JSON.parse(line).client_files))
  })
}
