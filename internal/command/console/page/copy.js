// The dialog "Copy as test".

import { api } from './api.js'
import { audit, doubt, isHarmless } from './audit.js'
import { forgetClicks, moment, recording } from './clicks.js'
import { button, dialog, explain, h, note, patch, select, toast } from './dom.js'
import { nameOf, number } from './format.js'
import { goTest } from './golang.js'
import { kindOf, needsProgram, replay, whatIsMissing } from './replay.js'
import { shellScript } from './shell.js'
import { about, loops, state } from './state.js'

/** How often a test is tried. A second run exposes many a race. */
const rehearsals = 2

/** @type {Record<string, (replay: Replay, setup: Setup) => string>} */
const languages = { 'Shell script': shellScript, 'Go test': goTest }

export async function copyAsTest() {
  if (recording.clicks.length === 0) return toast('Click an accident or a fault first. Your clicks become the test.')
  const content = h('div', {}, note('Waiting for the audit…'))
  const element = dialog('Copy as test', content), closed = new AbortController()
  element.addEventListener('close', () => closed.abort())
  await audit().catch(error => {
    element.close()
    throw error
  })
  loops.audit.restart() // The page shows the findings that the test is compared with.
  const shown = state.audit, test = replay(recording, await moment(), shown)
  await addConfigs(test.steps)

  const code = h('pre', { tabindex: 0 }, shellScript(test, about.setup)), outcome = h('span.note', { role: 'status' })
  const verdict = h('div.verdict', { role: 'status' }, h('p.finding', {}, 'Trying the test on a new cluster…'))
  const choose = (/** @type {string} */ language) => {
    patch(code, languages[language](test, about.setup))
    patch(outcome, [])
  }
  const copy = async () => {
    getSelection()?.selectAllChildren(code)
    patch(outcome, 'Press Ctrl-C.') // Only pages of this machine get the clipboard.
    await navigator.clipboard?.writeText(code.textContent).then(() => patch(outcome, 'Copied.'))
  }
  const forget = () => {
    forgetClicks()
    element.close()
  }
  content.replaceChildren(h('div.tools', {},
    select('Language', Object.keys(languages), undefined, choose),
    button('Copy', copy, { class: 'primary' }), button('Forget the clicks', forget), outcome), verdict, code)
  content.querySelector('select')?.focus()
  rehearse(test, shown?.findings ?? [], closed.signal).then(result => patch(verdict, result))
}

/** @param {Finding} f */
const describe = f => `${kindOf(f)} records in ${nameOf(f)}`

/** @param {Finding[]} findings @param {string} name */
const countOf = (findings, name) => findings.filter(f => describe(f) === name).reduce((sum, f) => sum + f.count, 0)

/** Runs a test, and says whether it has the findings of the page. @param {Replay} test @param {Finding[]} shown @param {AbortSignal} signal */
async function rehearse(test, shown, signal) {
  const steps = test.steps.filter(s => s.verb && !s.isOff), wanted = new Map(shown.map(f => [describe(f), f])), problems = [], parts = []
  try {
    const runs = await Promise.all(Array.from({ length: rehearsals }, () => api('rehearse', { ...test, steps }, signal)))
    const found = runs.map(findings => findings.map(describe))
    for (const [name, f] of wanted) {
      if (!found.every(run => run.includes(name))) problems.push(`The test does not reproduce the ${name}. ${whatIsMissing(f, recording)}`)
      const all = countOf(shown, name), some = Math.min(...runs.map(findings => countOf(findings, name)))
      if (some < all) parts.push(` It has only ${number(some)} of the ${number(all)} ${name}. Of your program's records, it writes only those that the audit lists.`)
    }
    for (const name of new Set(found.flat())) {
      if (!wanted.has(name)) problems.push(`The test has ${name}, which the audit does not show. ${doubt() || whatIsMissing(undefined, recording)}`)
    }
  } catch (error) {
    problems.push(`The test fails for another reason than a finding, at ${explain(error)}`, whatIsMissing(undefined, recording))
  }
  if (steps.some(s => s.verb === 'chaos')) problems.push('Another run may have other findings, because the test does not keep the times of your clicks within the chaos.')
  if (needsProgram(test)) problems.push('The test writes no record, so it fails until you run your program in it.')
  if (problems.length > 0) return h('div.finding.warn', {}, problems.map(text => h('p', {}, text)))
  const failures = new Set(shown.filter(f => !isHarmless(f)).map(describe))
  return h(`p.finding.${parts.length > 0 ? 'warn' : 'good'}`, {}, failures.size > 0 ? `On a new cluster, the test has failed for the ${[...failures].join(' and the ')}.`
    : `On a new cluster, the test has passed. ${shown.length > 0 ? 'Unavailable records fail no test.' : 'The audit has no findings either.'}`, parts,
  test.kinds.length === 0 && ' The test writes no record.')
}

/** Gives the topics that no click has created the configs that they have here. @param {Step[]} steps */
async function addConfigs(steps) {
  for (const step of steps.filter(s => s.verb === 'topics create' && !s.configs)) {
    const [topic] = step.args[0].split(/[=:]/)
    try {
      step.configs = Object.entries((await api('configs', { topic })).copied).map(config => config.join('='))
    } catch {
      step.note = 'The configs of this topic could not be read.'
    }
  }
}
