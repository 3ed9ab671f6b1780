// The package works where Node's own modules differ. .ci/packages also runs this in vitest's pools vmThreads and vmForks.
import childProcess from 'node:child_process'
import { performance } from 'node:perf_hooks'
import { expect, test } from 'vitest'

// Bun has this method on the object, and not on its prototype.
const prototype = Object.getPrototypeOf(performance)
performance.now = prototype.now
delete prototype.now

// In Bun, the standard input of a child process lacks these methods.
const { spawn } = childProcess
childProcess.spawn = (...args) => {
  const child = spawn(...args)
  Object.assign(child.stdin, { ref: undefined, unref: undefined })
  return child
}

const { withCluster } = await import('minikafka')

test('an order arrives', withCluster(async (kafka) => {
  await kafka.produce('orders', ['order-001'])
  kafka.sent('orders', 'order-001')
  expect((await kafka.records('orders')).map((record) => record.value)).toEqual(['order-001'])
}, { topics: ['orders:1'] }), 600_000)
