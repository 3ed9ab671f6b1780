// Shows records: as rows of a table, and one of them in full.

import { api } from './api.js'
import { badge, button, dialog, h, note, table } from './dom.js'
import { bytesOf, count, dateTime, indent, preview, show, splitSchema, zone } from './format.js'
import { excerpt, findHit, highlight } from './hits.js'
import { state } from './state.js'

/** @param {Stored[]} records @param {Wanted} wanted what to highlight */
export const recordTable = (records, wanted = { text: '', key: '' }) =>
  table(['Partition', 'Offset', `Time (${zone})`, 'Key', 'Value', 'Headers'], records.map(r => row(r, wanted)))

/** @param {Stored} r */
const mark = r => r.Transaction && badge(r.Transaction, r.Transaction === 'aborted' ? 'bad' : 'warn')

/** @param {Stored} r @param {Wanted} wanted */
function row(r, wanted) {
  const { text, key } = wanted
  const brief = (/** @type {Bytes} */ bytes, hit = text) => h(bytes === null ? 'i.note' : 'code', {}, bytes === null ? 'null' : excerpt(bytes, hit))
  const hasHit = (/** @type {{Key: string, Value: Bytes}} */ x) => Boolean(text && (x.Key.includes(text) || findHit(x.Value, text)))
  const headers = r.Headers?.toSorted((a, b) => +hasHit(b) - +hasHit(a)) ?? []
  const [first] = headers
  const briefHeaders = first && h('div.headers', { title: headers.map(x => `${x.Key}: ${preview(x.Value)}`).join('\n') },
    h('span', {}, highlight(first.Key, text), ': ', brief(first.Value)), headers.length > 1 && badge(`+${headers.length - 1}`))
  return [
    r.Partition, [button(r.Offset, () => inspect(r, wanted), { class: 'link', 'aria-label': `Open offset ${r.Offset}` }), mark(r)], dateTime(r.Timestamp),
    brief(r.Key, key || text), brief(r.Value), briefHeaders,
  ]
}

const meanings = {
  aborted: 'Its transaction was aborted: consumers with read_committed never get it.',
  open: 'Its transaction has not ended: consumers with read_committed wait for that.',
}

/** Shows a key or a value in full. @param {Bytes} bytes @param {string} hit */
function content(bytes, hit, cut = false) {
  const { id, rest } = splitSchema(bytes)
  return [id && note(`Schema id ${id} of a Schema Registry is in the first 5 bytes. This follows:`), h('pre', {}, highlight(indent(show(rest, cut)), hit))]
}

/** @param {Stored} r @param {Wanted} wanted */
function inspect(r, { text, key }) {
  const { topic } = state, shown = bytesOf(r.Value ?? '').length, cut = shown < r.Size
  dialog(`${topic}/${r.Partition}, offset ${r.Offset}`, note(`${dateTime(r.Timestamp)}, ${zone}`),
    r.Transaction && h('p', {}, mark(r), ' ', meanings[r.Transaction]),
    h('h3', {}, 'Key'), content(r.Key, key || text),
    h('div.title', {}, h('h3', {}, `Value, ${count(r.Size, 'byte')}`), r.Value !== null && button('Save the value', () => save(topic, r))),
    content(r.Value, text, cut),
    cut && note(`These are the first ${count(shown, 'byte')}. Save the value to get all.`),
    r.Headers && table(['Header', 'Value'], r.Headers.map(x => [highlight(x.Key, text), h('pre', {}, highlight(show(x.Value), text))])))
}

/** Downloads a whole value. @param {string} topic @param {Stored} r */
async function save(topic, r) {
  const value = await api('value', { topic, partition: r.Partition, offset: r.Offset })
  const href = URL.createObjectURL(new Blob([bytesOf(value ?? '')], { type: 'application/octet-stream' }))
  h('a', { href, download: `${topic}-${r.Partition}-${r.Offset}.bin` }).dispatchEvent(new MouseEvent('click'))
  setTimeout(() => URL.revokeObjectURL(href), 60000)
}

/** Asks whether the open transactions of records have ended. @param {Stored[]} records @param {AbortSignal} signal */
export async function refreshMarks(records, signal) {
  for (const [partition, open] of Map.groupBy(records.filter(r => r.Transaction === 'open'), r => r.Partition)) {
    if ((state.topics.get(state.topic)?.[partition]?.leader ?? -1) < 0) continue
    const states = await api('transactions', { topic: state.topic, partition, offsets: open.map(r => r.Offset) }, signal)
    for (const r of open) r.Transaction = states[r.Offset]
  }
}
