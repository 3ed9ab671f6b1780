// Ends a process whose event loop is blocked during an exploration. No timer of that loop can fire, not even the runner's, so
// a thread with a loop of its own waits for its heartbeats.
const { after, builtin } = require('./real.js')
const { writeSync } = builtin('node:fs')
const { Worker, parentPort } = builtin('node:worker_threads')

const heartbeatMs = 1000
/** On a busy machine, a healthy loop can stall for longer than a short time limit. */
const shortestBlockMs = 10_000

/** @typedef {{ run: string, limit_ms: number, replay: string }} Run */

/**
 * Starts to watch this thread's loop. It may be blocked for as long as the time limit of the latest run.
 * @param {string} line of the test
 * @returns {{ begin(run: Run): void, stop(): void }}
 */
function watchLoop(line) {
  if (hasDebugger()) return { begin() {}, stop() {} } // a breakpoint blocks the loop too
  const worker = new Worker(__filename, { execArgv: [], env: {} }) // The user's preloads may not work in a worker.
  worker.unref()
  let cancelBeat = () => {}
  return {
    begin(run) {
      const blockMs = Math.max(run.limit_ms, shortestBlockMs)
      const beat = () => {
        worker.postMessage({ blockMs, message: explain(line, run, blockMs) })
        cancelBeat = after(heartbeatMs, beat)
      }
      cancelBeat()
      beat()
    },
    stop() {
      cancelBeat()
      worker.terminate()
    },
  }
}

const hasDebugger = () => process.features.inspector && builtin('node:inspector').url() !== undefined

/** @type {(line: string, run: Run, blockMs: number) => string} */
const explain = (line, { run, replay }, blockMs) => `
${line}: Hung: Node's event loop has been blocked for ${Math.round(blockMs / 1000)}s in the run ${run}, so minikafka kills this process
  fix     Look for a loop that never waits for a timer or for I/O.
          A kafkajs consumer can get into one if you disconnect it soon after a broker has crashed.
  replay  ${replay}
`

/**
 * Runs in the worker. Its process.stderr would go through the blocked loop, and process.exit would end only the worker.
 * @param {string} message
 */
function kill(message) {
  try {
    writeSync(2, message)
  } finally {
    process.kill(process.pid, 'SIGKILL') // the command then removes its cluster
  }
}

if (require.main === module) {
  /** @type {NodeJS.Timeout | undefined} */
  let ticks
  parentPort?.on('message', ({ blockMs, message }) => {
    clearInterval(ticks)
    // It counts ticks, so that a suspension of the whole process counts as only one.
    let missed = 0
    ticks = setInterval(() => {
      if (++missed * heartbeatMs > blockMs) kill(message)
    }, heartbeatMs)
  })
}

module.exports = { watchLoop }
