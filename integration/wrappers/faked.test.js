// The tests of node_shop/faked.js under Node's own runner.
const { mock, test } = require('node:test')

mock.timers.enable({ apis: ['setTimeout', 'setInterval', 'Date'], now: 0 })
const tests = require('./node_shop/faked.js')(require('minikafka'), (ms) => mock.timers.tick(ms))
for (const [name, body] of tests) test(name, { timeout: 600_000 }, body)
