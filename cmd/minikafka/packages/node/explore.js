// Runs a test with each accident. The command has the plan and the verdict.
/** @import * as api from './index' */
const { spawn } = require('node:child_process')
const { once } = require('node:events')
const { createInterface } = require('node:readline')
const { text } = require('node:stream/consumers')
const { Cluster } = require('./cluster.js')
const { binary, clusterFlags } = require('./command.js')

/**
 * Runs the test, and leaves it behind if it hangs.
 * @param {api.Explored} test
 * @param {import('./command.js').Server & { limit_ms: number }} run
 * @returns {Promise<{ answer: string, cause?: unknown }>}
 */
function attempt(test, run) {
  let answer = 'passed'
  const body = async () => test(new Cluster({ ...run, stop: async () => {} }), () => { answer = 'skipped' })
  return new Promise((resolve) => {
    const late = setTimeout(resolve, run.limit_ms, { answer: 'hung' })
    body().then(() => resolve({ answer }), (cause) => resolve({ answer: 'failed', cause })).finally(() => clearTimeout(late))
  })
}

/** @type {typeof api.explore} */
const explore = (test, options) => async (...[t]) => { // jest would take a parameter for a callback
  const child = spawn(binary, ['explore', '--for-wrapper', ...clusterFlags(options)])
  const closed = once(child, 'close')
  const log = text(child.stderr)
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
  child.stdin.on('error', () => {}) // its log says why it has ended
  /** @type {unknown} */
  let firstCause
  const next = async () => {
    const { value } = await lines.next()
    if (!value) throw new Error((await log).trim(), { cause: firstCause })
    return JSON.parse(value)
  }
  try {
    let message
    while ((message = await next()).run) {
      const { answer, cause } = await attempt(test, message)
      firstCause ??= cause
      child.stdin.write(`${answer}\n`)
      const verdict = await next()
      await t?.test?.(message.run, { skip: verdict.skipped && verdict.text }, () => {
        if (verdict.fails) throw new Error(verdict.text, { cause })
      })
    }
    if (message.fails) throw new Error(message.text, { cause: firstCause })
    t?.diagnostic?.(message.text)
  } finally {
    child.stdin.end()
    await closed
  }
}

module.exports = { explore }
