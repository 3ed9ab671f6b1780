// Collects the calls of sent, because a command for each would take milliseconds.
const { performance } = require('node:perf_hooks') // which fake timers leave alone
const { executeSync } = require('./command.js')

/** How many calls one command passes on. */
const mostCalls = 50_000

/** @typedef {{ id: string, failed: boolean, time_us: number }} Call */
/** @typedef {{ test: string, topic: string, calls: Call[] }} List */

/** @type {Map<string, List[]>} by cluster */
const collected = new Map()

/**
 * Adds a call. The first one is passed on at once, so that the cluster notes from then on when records are stored.
 * @type {(control: string, test: string, topic: string, id: string, error: unknown) => void}
 */
function collect(control, test, topic, id, error) {
  if (typeof id !== 'string' || !id) {
    throw new TypeError(`minikafka: sent needs a text that the record contains, such as 'order-001', not ${JSON.stringify(id)}`)
  }
  if (typeof error === 'boolean' || typeof Object(error).then === 'function') {
    throw new TypeError(`minikafka: sent needs the error of the send, or nothing if it has succeeded, not ${String(error)}`)
  }
  const failed = error !== undefined && error !== null
  const call = { id, failed, time_us: Math.ceil((performance.timeOrigin + performance.now()) * 1000) }
  const lists = collected.get(control) ?? []
  const list = lists.find((other) => other.test === test && other.topic === topic)
  if (!list) {
    const first = { test, topic, calls: [call] }
    passOn(control, first)
    collected.set(control, [...lists, first])
  } else if (list.calls.push(call) >= mostCalls) {
    passOn(control, list)
  }
}

/**
 * Passes on the calls for a cluster. Every command and every verdict needs them.
 * @param {string} control
 */
function flush(control) {
  const lists = collected.get(control) ?? []
  collected.delete(control)
  for (const list of lists) if (list.calls.length) passOn(control, list)
}

/** @type {(control: string, list: List) => void} */
function passOn(control, { test, topic, calls }) {
  executeSync(['--control', control, `--for-test=${test}`, 'sent', '--', topic], JSON.stringify(calls.splice(0)))
}

module.exports = { collect, flush }
