// Collects the calls of sent, because a command for each would take milliseconds.
const { builtin, nowUs } = require('./real.js')
const { appendFileSync, existsSync, readFileSync, rmSync } = builtin('node:fs')
const { types } = builtin('node:util')
const { executeSync, site } = require('./command.js')

/** How many calls one command passes on. */
const mostCalls = 50_000
const longestError = 300
/** A finding shows 200 characters, which must include the cause. */
const longestWrapper = 80

/** @typedef {{ id: string, failed: boolean, error: string, site: string, time_us: number, after_first_run?: boolean }} Call */
/** @typedef {{ test: string, topic: string, calls: Call[] }} List */

/** @type {Map<string, List[]>} by cluster */
const collected = new Map()

/**
 * Checks the arguments of sent, and describes the call as the command reads it.
 * @type {(id: string, error: unknown) => Call}
 */
function newCall(id, error) {
  if (typeof id !== 'string' || !id) {
    throw new TypeError(`minikafka: sent needs a text that the record contains, such as 'order-001', not ${JSON.stringify(id)}`)
  }
  if (typeof error === 'boolean' || typeof Object(error).then === 'function') {
    throw new TypeError(`minikafka: sent needs the error of the send, or nothing if it has succeeded, not ${String(error)}`)
  }
  const failure = typeof error === 'string' ? error : errorIn(error)
  const text = describe(failure).slice(0, longestError)
  return { id, failed: failure !== undefined, error: text, site: site(), time_us: nowUs() }
}

/**
 * Adds a call. The first one is passed on at once, so that the cluster notes from then on when records are stored.
 * @type {(control: string, test: string, topic: string, call: Call) => void}
 */
function collect(control, test, topic, call) {
  const lists = collected.get(control) ?? []
  const list = lists.find((other) => other.test === test && other.topic === topic)
  if (!list) {
    const first = { test, topic, calls: [call] }
    passOn(control, first)
    collected.set(control, [...lists, first])
  } else if (test) {
    appendFileSync(fileOf(control, test), `${JSON.stringify({ test, topic, call })}\n`)
  } else if (list.calls.push(call) >= mostCalls) {
    passOn(control, list)
  }
}

/**
 * Returns the error in the result of a send, or undefined. What does not look like an error is a success, such as the
 * metadata from `await send().catch((error) => error)`.
 * @type {(result: any) => any}
 */
function errorIn(result) {
  if (typeof result !== 'object' || result === null) return undefined
  if (Array.isArray(result)) return result.map(errorIn).find(Boolean)
  if (result instanceof Error || types.isNativeError(result)) return result // jest has its own class Error
  if (result.status === 'rejected') return result.reason ?? result.status // from Promise.allSettled
  if (result.errorCode) return `error code ${result.errorCode}`
  const isPlainError = typeof result.message === 'string' && (result.code || result.stack) // as from node-rdkafka
  return isPlainError ? result : result.error || errorIn(result.errors)
}

/**
 * Returns the text of an error, and that of its innermost cause, because a wrapper may only say that the send has failed.
 * The cause of an AggregateError, as from @platformatic/kafka, is the last of its errors.
 * @type {(error: any) => string}
 */
function describe(error) {
  const chain = new Set([error]) // A set also ends the loop if an error contains itself.
  for (const link of chain) {
    const cause = (Array.isArray(link?.errors) && link.errors.at(-1)) || link?.cause
    if (cause) chain.add(cause)
  }
  const [outer, ...causes] = [...chain].map((link) => String(link?.message || (link ?? '')))
  const inner = causes.at(-1) ?? outer
  const beginning = outer.slice(0, longestWrapper)
  return inner === outer || beginning.includes(inner) ? outer : `${beginning} (cause: ${inner})`
}

/**
 * Passes on the calls for a cluster. Every command and every verdict needs them.
 * @param {string} control
 */
function flush(control) {
  const lists = collected.get(control) ?? []
  collected.delete(control)
  for (const list of lists) {
    if (list.calls.length) passOn(control, list)
    if (list.test) passOnFile(control, fileOf(control, list.test))
  }
}

/**
 * An attached test keeps its calls in a file beside the socket, because a runner may kill its process before a check.
 * The cluster reads what is left when it closes.
 * @type {(control: string, test: string) => string}
 */
const fileOf = (control, test) => `${control}.calls-${test}`

/** @type {(control: string, file: string) => void} */
function passOnFile(control, file) {
  if (!existsSync(file)) return
  const lines = readFileSync(file, 'utf8').split('\n').slice(0, -1).map((line) => JSON.parse(line))
  rmSync(file)
  for (const topic of new Set(lines.map((line) => line.topic))) {
    passOn(control, { test: lines[0].test, topic, calls: lines.filter((line) => line.topic === topic).map((line) => line.call) })
  }
}

/** @type {(control: string, list: List) => void} */
function passOn(control, { test, topic, calls }) {
  executeSync(['--control', control, `--for-test=${test}`, 'sent', '--', topic], JSON.stringify(calls.splice(0)))
}

module.exports = { collect, flush, newCall }
