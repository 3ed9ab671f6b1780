// The system's clock, timers and modules, out of the reach of a test's fakes, even if those are older than this module.
const { runInNewContext, runInThisContext } = require('node:vm')

/** Loads a module of Node. Unlike require, it ignores jest.mock. Node has it from 20.16 on. */
const builtin = process.getBuiltinModule ?? require

const { Socket } = builtin('node:net')
const { performance } = builtin('node:perf_hooks')

/** @type {() => number} Date.now of a context that no test knows */
const now = runInNewContext('Date.now')

/** @type {typeof globalThis.queueMicrotask} that of Node's own context, because jest fakes the one of its tests */
const queueMicrotask = runInThisContext('queueMicrotask')

const elapsedMs = Object.getPrototypeOf(performance).now.bind(performance)

/** Returns the Unix time in microseconds. It never goes back. */
const nowUs = () => Math.ceil((performance.timeOrigin + elapsedMs()) * 1000)

/**
 * Calls a function later, and returns one that cancels this. The timer does not keep Node from ending.
 * Fake timers also replace those of node:timers, but not the timeout of a socket, which needs no connection.
 * @type {(ms: number, callback: () => void) => () => void}
 */
function after(ms, callback) {
  const socket = new Socket().setTimeout(Math.max(1, ms), callback)
  return () => { socket.setTimeout(0) }
}

module.exports = { after, builtin, now, nowUs, queueMicrotask }
