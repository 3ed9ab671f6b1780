// What jest and vitest need of a test's function, and what they tell it.

/**
 * Lets vitest see the test's own parameters after the first few: it reads the names of fixtures from a function's source.
 * The length stays 0, or jest would pass a callback.
 * @template {Function} F
 * @param {F} wrapper
 * @param {Function} test
 * @param {number} own how many parameters minikafka fills
 * @returns {F}
 */
function withParameters(wrapper, test, own) {
  return Object.assign(wrapper, { toString: () => `(${parameters(test).slice(own).join(',')}) => {}` })
}

/** @param {Function} test */
function parameters(test) {
  const source = String(test).replace(/\/\*[^]*?\*\/|\/\/.*/g, '')
  const [, list = ''] = /^[^(=]*\(([^)]*)/.exec(source) ?? []
  const result = ['']
  let depth = 0
  for (const letter of list) {
    if ('{['.includes(letter)) depth++
    if ('}]'.includes(letter)) depth--
    if (letter === ',' && depth === 0) result.push('')
    else result[result.length - 1] += letter
  }
  return result
}

/**
 * The time that jest or vitest gives the running test, in milliseconds. Neither has an API for it, so it may be unknown.
 * @param {any[]} args of the test
 * @returns {number | undefined}
 */
function timeoutMs(args) {
  const scope = /** @type {any} */ (globalThis)
  const key = Object.getOwnPropertySymbols(scope).find((symbol) => symbol.description === 'JEST_STATE_SYMBOL')
  const jest = key && scope[key]
  if (jest?.currentlyRunningTest) return jest.currentlyRunningTest.timeout || jest.testTimeout
  const vitest = scope.__vitest_worker__
  return vitest && (args.at(-1)?.task ?? vitest.current)?.timeout
}

module.exports = { timeoutMs, withParameters }
