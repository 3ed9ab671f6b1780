// Carries out clicks, and remembers them until the browser's tab is closed or the cluster is restarted.

import { api, reword } from './api.js'
import { byId, h, patch, toast } from './dom.js'
import { brief, nameOf, toTheSecond } from './format.js'
import { about, loops, state, topicsOf } from './state.js'

/** @type {Recording} */
export const recording = JSON.parse(sessionStorage.getItem(about.run) ?? 'null') ?? { brokers: [], controllers: 1, topics: [], clicks: [] }

/** Looks at the cluster, and notes the topics that are new. @param {Command} [next] @returns {Promise<Moment>} */
export async function moment(next) {
  const { status, accidents, batches, time_ms: timeMs } = await api('status', { isClick: true })
  if (recording.clicks.length === 0) {
    Object.assign(recording, { brokers: status.brokers.map(b => b.id), controllers: status.controllers?.length || 1, topics: [] })
  }
  const topics = topicsOf(status), known = new Map(recording.topics)
  for (const [name, all] of topics) {
    if (!known.has(name)) recording.topics.push([name, all.map(p => p.replicas.toSorted((a, b) => +(b === p.leader) - +(a === p.leader)))])
  }
  const used = new Set([nameOf(state), ...next?.args ?? [], ...recording.clicks.flatMap(c => c.command?.args ?? [])])
  const states = Object.fromEntries([...status.brokers.map(n => [n.id, n.state]), ...(status.controllers ?? []).map(n => [`controller:${n.id}`, n.state])])
  const partitions = status.partitions?.filter(p => p.held || used.has(nameOf(p))) ?? []
  const isImpaired = Boolean(status.cut || status.slow || status.brokers.some(b => b.disk))
  return { timeMs, accidents, states, cut: status.cut ?? [], partitions, batches, isImpaired }
}

/** A toast has room for the new offsets of a few dozen partitions. */
const toastLength = 800

/** The line of each command that waits for its response, by its JSON. @type {Map<string, string>} */
const waiting = new Map()

/**
 * Keeps a command in view until its response has come, and refuses the same command meanwhile. Others may end the wait.
 * @param {Command} command @param {() => Promise<Answers['do']>} send
 */
async function perform(command, send) {
  const id = JSON.stringify(command), name = brief([command.verb, ...command.args].join(' '))
  if (waiting.has(id)) throw new Error(`"${name}" is already waiting for the cluster.`)
  const show = () => patch(byId('waiting'), [...waiting.values()].map(line => h('p', {}, line)))
  waiting.set(id, `"${name}" has been waiting for the cluster since ${toTheSecond(Date.now())}.`)
  show()
  try {
    const { error, text = '' } = await send()
    if (error) throw new Error(reword(error))
    toast(brief(text.replaceAll(':\n', ': ').replaceAll('\n', '; '), toastLength))
  } finally {
    waiting.delete(id)
    show()
    loops.status.restart()
  }
}

/** Sends a command. If it has to wait, the page keeps asking for its outcome, so that it occupies no connection. @param {Command} command */
async function carryOut(command) {
  let response = await api('do', command)
  while (response.ticket) {
    await new Promise(resolve => setTimeout(resolve, 200))
    response = await api('outcome', { ticket: response.ticket })
  }
  return response
}

/** Carries out a click, and records it if it may have had an effect. @param {Command} command */
export const click = command => perform(command, async () => {
  const before = await moment(command), response = await carryOut(command)
  // A write that has failed may be in a log. Other codes say that it has reached no leader.
  const failed = command.verb === 'produce' && response.code === 'failed'
  if (failed || !response.error) {
    recording.clicks.push({ ...before, command, failed, endMs: response.time_ms, result: /** @type {Result} */ (response.result) })
    save()
  }
  return response
})

/** Carries out a click that tests do not repeat. @param {Command} command */
export async function tidy(command) {
  await perform(command, () => carryOut(command))
  loops.tab.restart()
}

export function forgetClicks() {
  recording.clicks = []
  save()
}

function save() {
  // A click that has succeeded after a wait comes after those that have ended the wait.
  const turn = (/** @type {Click} */ c) => c.failed ? c.timeMs : c.endMs ?? 0
  recording.clicks.sort((a, b) => turn(a) - turn(b))
  try {
    sessionStorage.setItem(about.run, JSON.stringify(recording))
  } catch {
    sessionStorage.clear() // Too large: the clicks last until the page is reloaded.
  }
}
