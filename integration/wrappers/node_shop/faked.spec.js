// The tests of faked.js under jest, which also mocks Node's modules.
const { jest: faker, test } = require('@jest/globals')

faker.useFakeTimers({ now: 0 })
const define = require('./faked.js')
for (const name of require('node:module').builtinModules) faker.doMock(name, () => ({}))
const tests = define(require('minikafka'), faker.advanceTimersByTime)
for (const [name, body] of tests) test(name, body, 600_000)
