// Searches all partitions of a topic. The server searches only while the page asks for more.

import { api } from './api.js'
import { button, byId, field, form, h, note, pager } from './dom.js'
import { count, number } from './format.js'
import { recheck, recordTable } from './rows.js'
import { loops, state } from './state.js'

const pageRows = 50

/** @type {Search | undefined} */
let search

export const searching = () => search !== undefined

export function endSearch() {
  search = undefined
  const inputs = /** @type {HTMLFormElement | null} */ (byId('search'))
  inputs?.reset()
}

export function repeatSearch() {
  if (search) begin({ text: search.text, key: search.key })
}

/** @param {Strings} values */
function begin({ text, key }) {
  const total = (state.topics.get(state.topic) ?? []).reduce((sum, p) => sum + p.high_watermark - p.log_start, 0)
  search = text || key ? { text, key, total, phase: 'running', records: [], offline: [], searched: 0, found: 0 } : undefined
  loops.tab.restart()
}

/** @param {AbortSignal} signal */
export async function loadSearch(signal) {
  const s = search
  if (s?.phase !== 'running') {
    await recheck(state.topic, s?.records ?? [], signal)
    return 1000
  }
  const shown = s.records.length === pageRows ? [] : s.records // A full page stays until there is another match.
  const answer = await api('search', { topic: state.topic, text: s.text, key: s.key || null, reading: s.reading, limit: pageRows - shown.length }, signal)
  if (shown !== s.records && answer.records.length > 0) s.previous = { ...s, offline: [...s.offline], phase: 'paused' }
  s.reading = answer.reading
  s.searched += answer.searched
  s.found += answer.records.length
  s.offline.push(...answer.offline)
  if (answer.records.length > 0) s.records = [...shown, ...answer.records]
  if (answer.searched === 0) s.phase = 'done'
  else if (shown.length + answer.records.length === pageRows) s.phase = 'paused'
  if (answer.records.length === 0) await recheck(state.topic, s.records, signal)
  return 0
}

export function searchForm() {
  const end = () => {
    endSearch()
    loops.tab.restart()
  }
  return form('search', begin,
    field('Search', h('input', { id: 'text', name: 'text', placeholder: 'text in a key, a value or a header' })),
    field('Exact key', h('input', { name: 'key' })),
    h('button', {}, 'Find'),
    search && button('End the search', end))
}

export function searchResults() {
  if (!search) return null
  const s = search, done = s.phase === 'done', total = done ? s.searched : Math.max(s.total, s.searched)
  const toggle = () => {
    s.phase = s.phase === 'running' ? 'paused' : 'running'
    loops.tab.restart()
  }
  const back = () => {
    search = s.previous
    loops.tab.restart()
  }
  const searched = done ? count(total, 'record') : `${number(s.searched)} of about ${count(total, 'record')}`
  return [
    h('div.progress', {},
      h('progress', { max: total || 1, value: done ? total || 1 : s.searched, 'aria-label': 'Progress' }),
      h('span', { role: 'status' }, `Searched ${searched}, found ${number(s.found)}.`),
      !done && button(s.phase === 'running' ? 'Stop' : 'Continue', toggle),
      s.previous && pager('Previous page', true, back)),
    s.offline.length > 0 && h('p.problem', {}, `Partition ${s.offline.join(', ')} had no leader, and was not searched: search again when it has one.`),
    s.found > s.records.length && note(`These are the matches ${number(s.found - s.records.length + 1)} to ${number(s.found)}.`),
    s.records.length > 0 && recordTable(s.records, s),
  ]
}
