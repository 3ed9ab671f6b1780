// Carries out clicks, and remembers them until the browser's tab is closed or the cluster is restarted.

import { api, execute } from './api.js'
import { toast } from './dom.js'
import { about, loops, state, topicsOf } from './state.js'

/** @type {Recording} */
export const recording = JSON.parse(sessionStorage.getItem(about.run) ?? 'null') ?? { brokers: [], controllers: 1, topics: [], clicks: [] }

/** Looks at the cluster, and notes the topics that are new. @returns {Promise<Moment>} */
export async function moment() {
  const { status, accidents, time_ms: timeMs } = await api('status')
  if (recording.clicks.length === 0) {
    Object.assign(recording, { brokers: status.brokers.map(b => b.id), controllers: status.controllers?.length || 1, topics: [] })
  }
  const topics = topicsOf(status), known = new Map(recording.topics)
  for (const [name, all] of topics) {
    if (!known.has(name)) recording.topics.push([name, all.map(p => p.replicas.toSorted((a, b) => +(b === p.leader) - +(a === p.leader)))])
  }
  return { timeMs, accidents, watched: topics.get(state.topic)?.[state.partition] }
}

/** @param {Command} command */
export async function click(command) {
  const before = await moment()
  const { text = '', result } = await execute(command)
  recording.clicks.push({ ...before, command, result: /** @type {Result} */ (result) })
  recording.clicks.sort((a, b) => a.timeMs - b.timeMs)
  save()
  toast(text.split('\n')[0])
  loops.status.restart()
}

/** Carries out a click that tests do not repeat. @param {Command} command */
export async function tidy(command) {
  toast((await execute(command)).text ?? '')
  loops.status.restart()
  loops.tab.restart()
}

export function forgetClicks() {
  recording.clicks = []
  save()
}

function save() {
  try {
    sessionStorage.setItem(about.run, JSON.stringify(recording))
  } catch {
    sessionStorage.clear() // Too large: the clicks last until the page is reloaded.
  }
}
