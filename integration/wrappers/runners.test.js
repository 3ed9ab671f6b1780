// No runner or reporter hides a failure.
const assert = require('node:assert')
const { execFile } = require('node:child_process')
const { writeFileSync } = require('node:fs')
const { dirname, join } = require('node:path')
const { test } = require('node:test')
const { promisify } = require('node:util')
const { compileFunction } = require('node:vm')
const { withCluster } = require('minikafka')

const suite = 'node_shop/failing.js'

/** Runs Node, which must fail, and returns its output. */
async function failureOf(...args) {
  const env = { ...process.env, NODE_TEST_CONTEXT: undefined } // With that, it would report to this runner.
  const { code, stdout, stderr } = await promisify(execFile)(process.execPath, args, { env, timeout: 300_000 }).catch((error) => error)
  assert.equal(code, 1, stdout + stderr)
  return stdout + stderr
}

for (const reporter of ['dot', 'junit', 'spec', 'tap']) {
  test(`the reporter ${reporter} shows the safe config`, async () => {
    assert.match(await failureOf('--test', `--test-reporter=${reporter}`, '--test-name-pattern=careless', suite), /Lost: [^]*A safe config for kafkajs/)
  })
}

const runners = {
  node: ['--test-name-pattern=PATTERN', suite],
  jest: [require.resolve('jest/bin/jest'), '--testNamePattern=PATTERN', '--testTimeout=300000', `--testRegex=${suite}`],
}
for (const [name, args] of Object.entries(runners)) {
  const run = (pattern) => failureOf(...args.map((arg) => arg.replace('PATTERN', pattern)))
  test(`${name} runs what a test awaits`, async () => assert.match(await run('awaited|returned'), /^(?=[^]*fails without faults)[^]*the body has run/))
  test(`${name} fails for what a test drops`, async () => assert.match(await run('dropped'), /never runs: write test\(name, explore[^]*name, withCluster/))
}

test('jest with fake timers fails for what a test drops', async () => {
  const args = runners.jest.map((arg) => arg.replace('PATTERN', 'dropped'))
  assert.match(await failureOf(...args, '--config={"fakeTimers": {"enableGlobally": true}}'), /never runs/)
})

test('vitest checks the calls of sent after the hooks of a file', async () => {
  writeFileSync('unclosed.setup.mjs', "import 'minikafka'\nexport default () => {}")
  const options = { include: ['node_shop/unclosed.mjs'], globalSetup: 'unclosed.setup.mjs', hookTimeout: 300_000, testTimeout: 300_000 }
  writeFileSync('unclosed.config.mjs', `export default ${JSON.stringify({ test: options })}`)
  const vitest = [join(dirname(require.resolve('vitest/package.json')), 'vitest.mjs'), 'run', '--config=unclosed.config.mjs']
  const output = await failureOf(...vitest)
  assert.match(output, /Lost: "order-003"/)
  assert.doesNotMatch(output, /Lost: .*order-00[12]|^simple$/m)
  await promisify(execFile)(process.execPath, [...vitest, '--testNamePattern=flush', '--sequence.hooks=list'], { timeout: 300_000 })
})

test('jest checks the calls of sent after the hooks of a file', async () => {
  const jest = [require.resolve('jest/bin/jest'), '--testTimeout=300000', '--testRegex=node_shop/unclosed.js']
  const output = await failureOf(...jest)
  assert.match(output, /Lost: "order-002"/)
  assert.doesNotMatch(output, /Lost: .*order-001/)
  await promisify(execFile)(process.execPath, [...jest, '--testNamePattern=flush'], { timeout: 300_000 })
})

test('a test needs no source', () => {
  const unreadable = compileFunction('return withCluster(() => {})', ['withCluster'], { filename: 'file:///a%2Fb.js' })
  assert.equal(typeof unreadable(withCluster), 'function')
})

test('a test that is skipped or called is not dropped', async (t) => {
  await t.test('skipped() // too', { skip: true }, // see above;
    withCluster(assert.fail))
  await new Promise((resolve, reject) => {
    withCluster(() => {})().then(resolve, reject)
  })
})
