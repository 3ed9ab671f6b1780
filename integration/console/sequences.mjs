// Clicks at random, and compares the findings of the copied script with those of the page.
// SEQUENCES is the number of sequences. MINIKAFKA_SEED is the seed of the first one.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { generator, open, run, start } from './harness.mjs'

const firstSeed = Number(process.env.MINIKAFKA_SEED ?? 1), sequences = Number(process.env.SEQUENCES ?? 6)
const accidents = ['crash-before-write', 'crash-before-replication', 'crash-before-answer', 'no-leader', 'leader-moves', 'too-few-replicas', 'pause', 'unclean-election', 'write-refused', 'power-cut']
/** How long the user waits for a response before the next click. */
const patienceMs = 2000

/** Returns what a user does, by name. @param {Awaited<ReturnType<typeof start>>} cluster @param {Awaited<ReturnType<typeof open>>} ui @param {(below: number) => number} random */
function actionsOf(cluster, { page, press }, random) {
  const pick = (/** @type {string[]} */ ...some) => some[random(some.length)]
  const responded = () => page.locator('#waiting p').first().waitFor({ state: 'detached', timeout: patienceMs }).catch(() => {})
  /** Fills in a dialog, submits it up to twice while it fails, and closes it. @param {Record<string, string>} values */
  const submit = async values => {
    for (const [name, value] of Object.entries(values)) {
      const field = page.locator(`dialog [name="${name}"]`)
      await (['acks', '--unclean'].includes(name) ? field.selectOption(value) : field.fill(value))
    }
    for (let tries = 1 + random(2); tries > 0; tries--) {
      await page.evaluate(() => document.querySelector('dialog form button')?.dispatchEvent(new MouseEvent('click')))
      await responded()
    }
    await page.keyboard.press('Escape')
    await page.locator('dialog').waitFor({ state: 'detached' })
  }
  /** @param {string} verb @param {Record<string, string>} [values] */
  const click = (verb, values) => press(verb, '.verbs').then(() => values ? submit(values) : responded())
  const node = () => ({ node: pick('0', '0', '1', '2') })
  const write = async () => {
    await press('Write a record')
    await submit({ value: pick('a book', 'a pen'), acks: pick('1', '1', 'all') })
  }
  const send = async () => {
    const producer = cluster.client().producer({ retry: { retries: random(3), initialRetryTime: 100 } })
    const message = { topic: 'orders', acks: Number(pick('1', '1', '-1')), timeout: patienceMs, messages: [{ value: pick('a book', 'a lamp') }] }
    await producer.connect().then(() => producer.send(message)).catch(() => {}).finally(producer.disconnect)
  }
  const arm = async () => {
    await page.locator('.accidents').getByText(pick(...accidents), { exact: true }).click({ clickCount: 1 + random(2) })
    await responded()
  }
  return Object.entries({
    write, send, arm,
    'arm and write': () => arm().then(write),
    'arm and send': () => arm().then(send),
    'hold and write': () => click('hold').then(write),
    'release': () => click('release'),
    'stop': () => click(pick('crash', 'crash', 'shutdown', 'power-off'), node()),
    'stop the leader': () => click(pick('crash', 'power-off'), { node: 'orders/0' }),
    'restart': () => click('restart', node()),
    'isolate or heal': () => random(2) ? click('isolate', node()) : click('heal'),
    'elect': () => click('elect', { '--unclean': 'true' }),
    'switch the topic': () => page.getByLabel('Topic', { exact: true }).selectOption(pick('orders', 'other')),
    'forget': () => click('heal').then(() => press('Copy as test')).then(() => page.getByText('Forget the clicks').click()),
  })
}

/** @param {{kind: string, topic: string, partition: number}[]} findings */
const kindsOf = findings => [...new Set(findings.map(f => `${f.kind} ${f.topic}/${f.partition}`))].sort()

/** Returns whether the script has the page's findings, and which. @param {import('node:test').TestContext} t @param {number} seed */
async function trySequence(t, seed) {
  const random = generator(Math.imul(seed, 2654435761)), done = []
  const configs = [`--set=min.insync.replicas=${1 + random(2)}`, `--set=unclean.leader.election.enable=${random(3) === 0}`]
  const cluster = await start(t, 'serve', '--topic=orders=0:1:2', '--topic=other=1:2', ...configs), ui = await open(t, cluster.url)
  ui.page.setDefaultTimeout(90000) // An audit can wait for 30 seconds.
  await ui.page.getByText('Choose the target').press('Enter')
  await ui.page.getByLabel('outage').fill('300ms')
  const actions = actionsOf(cluster, ui, random)
  for (let left = 3 + random(5); left > 0; left--) {
    const [name, act] = actions[random(actions.length)]
    done.push(name)
    await act()
  }
  await ui.press('heal', '.verbs') // There is at least one click to copy.
  await ui.page.locator('#waiting p').first().waitFor({ state: 'detached' })

  const verdict = await ui.verdict(), script = await ui.page.locator('dialog pre').innerText()
  const titles = await ui.page.locator('aside .finding h3').allTextContents()
  const shown = [...new Set(titles.map(title => title.replace(/^\S+ records? /, '')))].sort()
  if (verdict.startsWith('The test writes no record')) {
    const { code, output } = await run('sh', '-c', script)
    assert.equal(code, 1, script + output)
    return 'the script needs a program, as the dialog has said'
  }
  if (!verdict.startsWith('On a new cluster')) {
    t.diagnostic(`${done.join(', ')}: ${verdict}`)
    return 'the dialog has said that it cannot'
  }
  const { code, output } = await run('sh', '-c', script.replace('minikafka run', '$& --json'))
  const report = JSON.parse(output.slice(output.search(/^\{/m), output.search(/\}\n[^}]*$/) + 1)), story = `${done.join(', ')}\n${script}${output}`
  assert.deepEqual(kindsOf(report.findings), shown, story)
  assert.equal(code, shown.some(kind => !kind.startsWith('unavailable')) ? 3 : 0, story)
  return shown.length > 0 ? 'the same findings' : 'no findings in both'
}

test('a copied script has the findings of the page, or the dialog says that it cannot', { concurrency: 5 }, async t => {
  /** @type {string[]} */
  const outcomes = []
  const seeds = Array.from({ length: sequences }, (_, i) => firstSeed + i)
  await Promise.all(seeds.map(seed => t.test(`MINIKAFKA_SEED=${seed}`, async t => {
    outcomes.push(await trySequence(t, seed))
    t.diagnostic(`${outcomes.at(-1)}`)
  })))
  for (const outcome of new Set(outcomes)) t.diagnostic(`${outcome}: ${outcomes.filter(other => other === outcome).length} of ${sequences}`)
  assert.ok(outcomes.some(outcome => !outcome.startsWith('the dialog')), 'the dialog has promised no script')
})
