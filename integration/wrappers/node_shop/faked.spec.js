// The tests of faked.js under jest, which also mocks the modules for processes and files.
const { jest: faker, test } = require('@jest/globals')

faker.useFakeTimers({ now: 0 })
faker.doMock('node:child_process')
faker.doMock('node:fs')
const tests = require('./faked.js')(require('minikafka'), faker.advanceTimersByTime)
for (const [name, body] of tests) test(name, body, 600_000)
