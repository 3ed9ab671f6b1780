// Starts clusters, clients and Chromium. Run the tests with .ci/console.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { after } from 'node:test'
import { Kafka } from 'kafkajs'
import { chromium } from 'playwright-core'

/** @typedef {import('node:test').TestContext} Test */

export const browser = await chromium.launch({ executablePath: process.env.CHROMIUM, args: ['--disable-gpu', '--disable-quic'] })
export const folder = await mkdtemp(join(tmpdir(), 'console-'))
const protocol = await readFile(join(process.env.REPOSITORY ?? '', 'internal/command/control/protocol.go'), 'utf8')
const version = Number(/const Version = (\d+)/.exec(protocol)?.[1])
/** A failed hook of a test skips its later ones, which may be those that stop a cluster. @type {(() => unknown)[]} */
const stops = []
after(async () => {
  await Promise.all(stops.map(stop => stop()))
  await browser.close()
  await rm(folder, { recursive: true })
})

// No timer changes the ISR, however slow the machine is.
export const orders = ['--topic=orders=0:1:2', '--set=replica.lag.time.max.ms=600000', '--set=broker.session.timeout.ms=600000']

/** Returns a function that draws a whole number below its argument. @param {number} state */
export function generator(state) {
  return (/** @type {number} */ below) => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0
    return Math.floor(state / 2 ** 32 * below)
  }
}

/** Runs a command to its end. @param {string} command @param {string[]} args */
export async function run(command, ...args) {
  const child = spawn(command, args, { cwd: process.env.REPOSITORY, timeout: 120000 })
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', text => { output += text })
  const [code] = await once(child, 'close')
  return { code, output }
}

/** Returns a port for a console that keeps its URL. */
export async function freePort() {
  const probe = createServer().listen(0, '127.0.0.1')
  await once(probe, 'listening')
  const { port } = /** @type {import('node:net').AddressInfo} */ (probe.address())
  await once(probe.close(), 'close')
  return port
}

/** Runs serve or proxy until the test ends. @param {Test} t @param {string[]} args */
export async function start(t, ...args) {
  const socket = `${await mkdtemp(join(folder, 'cluster-'))}/socket`, control = `--control=${socket}`
  const child = spawn('minikafka', [args[0], '--console', ...args.slice(1), control, '--json', '--listen=127.0.0.1:0', '--with-parent'])
  const ended = once(child, 'exit')
  const stop = () => child.kill() && child.kill('SIGCONT') && ended // A test may have frozen it.
  t.after(stop)
  stops.push(stop)
  const printed = new Promise(resolve => createInterface(child.stderr).on('line', line => line.includes('console is at') && resolve(line)))
  const [line] = await once(createInterface(child.stdout), 'line', { signal: AbortSignal.timeout(60000) })
  /** @type {{console: string, bootstrap_servers: string}} */
  const { console: url, bootstrap_servers: bootstrap } = JSON.parse(line)
  assert.equal(await printed, `minikafka: the console is at ${url}`)
  const client = (clientId = 'shop') => new Kafka({ clientId, brokers: bootstrap.split(','), logLevel: 0, connectionTimeout: 30000, retry: { retries: 10 } })
  return {
    url, bootstrap, client, stop, pid: child.pid,
    /** @param {string[]} args */
    async command(...args) {
      const { code, output } = await run('minikafka', control, ...args)
      assert.equal(code, 0, output)
      return output
    },
    /** Sends a request to the control socket, which costs less than a command. @param {object} request */
    async ask(request) {
      const connection = connect(socket)
      connection.write(`${JSON.stringify({ version, ...request })}\n`)
      const [response] = await once(createInterface(connection), 'line')
      assert.equal(JSON.parse(response).error, undefined)
    },
    /** @param {number} acks @param {import('kafkajs').Message[]} messages @param {string} [clientId] */
    async send(acks, messages, clientId) {
      const producer = client(clientId).producer()
      await producer.connect()
      await producer.send({ topic: 'orders', acks, messages }).finally(producer.disconnect)
    },
  }
}

/** Opens the console. Errors of scripts and outside requests fail the test. @param {Test} t @param {string} url */
export async function open(t, url, timezoneId = 'UTC') {
  const page = await browser.newPage({ viewport: { width: 1280, height: 900 }, timezoneId, permissions: ['clipboard-read', 'clipboard-write'] })
  /** @type {unknown[]} */
  const problems = []
  page.on('pageerror', error => problems.push(error))
  page.on('request', request => request.url().startsWith(url.split('#')[0]) || problems.push(request.url()))
  page.on('console', message => message.text().includes('Content Security Policy') && problems.push(message.text()))
  t.after(async () => {
    await page.close()
    assert.deepEqual(problems, [])
  })
  await page.goto(url)
  /** @param {string} name */
  const press = (name, within = 'body') => page.locator(within).getByRole('button', { name, exact: true }).press('Enter')
  /** @param {string} selector @param {string | RegExp} [hasText] */
  const see = (selector, hasText) => page.locator(selector, { hasText }).first().waitFor({ state: 'attached' })
  return {
    page, press, see,
    /** Saves a picture of the page if SCREENSHOTS names a folder. @param {string} name */
    async shoot(name) {
      if (process.env.SCREENSHOTS) await page.screenshot({ path: join(process.env.SCREENSHOTS, `${name}.png`) })
    },
    /** @param {string} kind */
    async arm(kind) {
      await Promise.all([page.waitForResponse(/api\/do/), page.locator('.accidents').getByText(kind, { exact: true }).click()])
      await page.locator('#waiting p').first().waitFor({ state: 'detached' })
    },
    /** Fills in the open dialog, and submits it. @param {Record<string, string>} values */
    async submit(values = {}) {
      for (const [name, value] of Object.entries(values)) await page.locator(`dialog [name="${name}"]`).fill(value)
      await page.locator('dialog .primary').press('Enter')
      await page.locator('dialog').waitFor({ state: 'detached' })
    },
    /** Clicks a button, and waits until the cluster has responded. @param {string} name @param {string} [within] */
    async act(name, within) {
      await Promise.all([page.waitForResponse(/api\/do/), press(name, within)])
      await page.locator('#waiting p').first().waitFor({ state: 'detached' })
    },
    /** Opens "Copy as test", and returns what the dialog says about the test. */
    async verdict() {
      await press('Copy as test')
      const verdict = page.locator('.verdict :is(.good, .warn)')
      await verdict.waitFor({ timeout: 180000 })
      return verdict.innerText()
    },
    /** @param {string} language */
    async copy(language) {
      await press('Copy as test')
      await page.getByLabel('Language').selectOption(language)
      await press('Copy')
      await see('dialog', 'Copied.')
      await page.keyboard.press('Escape')
      return page.evaluate(() => navigator.clipboard.readText())
    },
  }
}

/** Runs both copies of the clicks. @param {Awaited<ReturnType<typeof open>>} ui @param {RegExp} [finding] what they must fail with */
export async function repeat(ui, finding) {
  const script = await ui.copy('Shell script'), source = await ui.copy('Go test'), file = join(folder, 'replay_test.go')
  await writeFile(file, source)
  const [shell, go] = await Promise.all([run('sh', '-c', script), run('go', 'test', '-count=1', file)])
  assert.equal(shell.code, finding ? 3 : 0, script + shell.output)
  assert.equal(go.code, finding ? 1 : 0, source + go.output)
  if (finding) for (const { output } of [shell, go]) assert.match(output, finding)
  return script
}
