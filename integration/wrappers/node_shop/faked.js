// Tests for each runner. It has faked the timers, and set the date to the past, before it loads the package.
const assert = require('node:assert')
const { end } = require('./processes.js')

const { execFile } = process.getBuiltinModule('node:child_process')

let runs = 0

/** Sells in another process, because kafkajs needs real timers. */
function sell(kafka, item) {
  const program = `require('./node_shop/shop.js').openShop(process.argv[1], { acks: -1 })
    .then((shop) => shop.sell(process.argv[2]).finally(shop.close))`
  const args = ['--eval', program, kafka.bootstrapServers, item]
  return new Promise((resolve) => execFile(process.execPath, args, resolve))
}

/** Returns the tests by their names. advance moves the fake timers on by some milliseconds. */
module.exports = ({ explore, withCluster }, advance) => Object.entries({
  'a strict test passes': explore(async (kafka) => {
    runs++
    advance(3_600_000)
    for (const item of ['a book', 'a pen']) kafka.sent('orders', item, await sell(kafka, item))
  }, {
    topics: ['orders:1,min.insync.replicas=2'],
    options: [
      '--strict', '--outage=100ms',
      '--skip=write-refused,crash-before-write,crash-before-replication,crash-before-answer',
      '--skip=no-leader,too-few-replicas,pause,unclean-election',
    ],
  }),

  'it has made all its runs': () => assert.equal(runs, 4), // two without faults, and an accident for each record

  'a hang is noticed': () =>
    assert.rejects(explore(() => new Promise(() => {}), { options: ['--timeout=10ms'] })(), /was not done/),

  'a missing record is noticed': () =>
    assert.rejects(withCluster((kafka) => kafka.expect('orders', 'a book'), { brokers: 1 })(), /1 missing/),

  'the death of the cluster is noticed': () => assert.rejects(withCluster(async (kafka) => {
    kafka.sent('orders', 'a book')
    await end('serve', 'SIGTERM')
  }, { brokers: 1 })(), /process has died/),
})
