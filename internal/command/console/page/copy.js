// The dialog "Copy as test".

import { api } from './api.js'
import { audit } from './audit.js'
import { forgetClicks, moment, recording } from './clicks.js'
import { button, dialog, h, note, patch, select, toast } from './dom.js'
import { goTest } from './golang.js'
import { replay } from './replay.js'
import { shellScript } from './shell.js'
import { about, allDown, state } from './state.js'

/** @type {Record<string, (replay: Replay, timers: Timers) => string>} */
const languages = { 'Shell script': shellScript, 'Go test': goTest }

export async function copyAsTest() {
  if (recording.clicks.length === 0) return toast('Click an accident or a fault first. Your clicks become the test.')
  const content = h('div', {}, note('Waiting for the audit…'))
  const close = dialog('Copy as test', content)
  const findings = await audit()
  const test = replay(recording, await moment(), findings)
  await addConfigs(test.steps)

  const code = h('pre', { tabindex: 0 }, shellScript(test, about.timers)), outcome = h('span.note', { role: 'status' })
  const copy = async () => {
    getSelection()?.selectAllChildren(code)
    patch(outcome, 'Press Ctrl-C.') // Only pages of this machine get the clipboard.
    await navigator.clipboard?.writeText(code.textContent).then(() => patch(outcome, 'Copied.'))
  }
  const forget = () => {
    forgetClicks()
    close()
  }
  content.replaceChildren(h('div.tools', {},
    select('Language', Object.keys(languages), undefined, language => patch(code, languages[language](test, about.timers))),
    button('Copy', copy, { class: 'primary' }), button('Forget the clicks', forget), outcome), code)
  content.querySelector('select')?.focus()
}

/** Gives the test's topics the configs that they have here. @param {Step[]} steps */
async function addConfigs(steps) {
  for (const step of steps.filter(s => s.verb === 'topics create')) {
    const [topic] = step.args[0].split(/[=:]/)
    if (state.topics.has(topic) && !allDown(state.nodes)) step.configs = Object.entries((await api('configs', { topic })).changed).map(config => config.join('='))
  }
}
