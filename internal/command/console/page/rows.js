// Shows records: as rows of a table, and one of them in full.

import { api } from './api.js'
import { badge, button, byId, dialog, h, note, patch, table, toast } from './dom.js'
import { bytesOf, count, dateTime, indent, preview, show, splitSchema, zone } from './format.js'
import { excerpt, findHit, highlight } from './hits.js'
import { state } from './state.js'

/**
 * Shows the records that exist, and counts the others.
 * @param {Stored[]} records @param {Wanted} wanted what to highlight
 */
export function recordTable(records, wanted = { text: '', key: '' }) {
  const byState = Map.groupBy(records, r => r.missing)
  const existing = byState.get(undefined) ?? [], gone = byState.get('gone'), unknown = byState.get('unknown')
  return [
    table(['Partition', 'Offset', `Time (${zone})`, 'Key', 'Value', 'Headers'], existing.map(r => row(r, wanted))),
    gone && note(`The topic no longer has ${count(gone.length, 'record')} of this list.`),
    unknown && h('p.problem', {}, `The list hides ${count(unknown.length, 'record')} until a leader answers, and can read that far.`),
  ]
}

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
    r.Partition, [button(r.Offset, () => inspect(r, wanted), { id: `record ${r.Partition} ${r.Offset}`, class: 'link', 'aria-label': `Open offset ${r.Offset}` }), mark(r)], dateTime(r.Timestamp),
    h('span', { title: show(r.Key) }, brief(r.Key, key || text)), [brief(r.Value), r.Hit && brief(r.Hit)], briefHeaders,
  ]
}

const meanings = {
  aborted: 'Its transaction was aborted: consumers with read_committed never get it.',
  open: 'Its transaction has not ended: consumers with read_committed wait for that.',
}

/** @param {Stored} r */
const transaction = r => r.Transaction && [mark(r), ' ', meanings[r.Transaction]]

/** Shows a key or a value in full. An excerpt has a hit that indenting or a hex dump has taken apart. @param {Bytes} bytes @param {string} hit */
function content(bytes, hit, cut = false) {
  const { id, rest } = splitSchema(bytes), all = h('pre', {}, highlight(indent(show(rest, cut)), hit))
  return [!all.querySelector('mark') && foundIn(bytes, hit), id && note(`Schema id ${id} of a Schema Registry is in the first 5 bytes. This follows:`), all]
}

/** @param {Bytes} bytes @param {string} hit */
const foundIn = (bytes, hit) => findHit(bytes, hit) && note('Found: ', h('code', {}, excerpt(bytes, hit)))

/** The record in the open dialog. @type {{topic: string, record: Stored, element: HTMLDialogElement} | undefined} */
let inspected

/** @param {Stored} r @param {Wanted} wanted */
function inspect(r, { text, key }) {
  const { topic } = state, shown = bytesOf(r.Value ?? '').length, cut = shown < r.Size
  const element = dialog(`${topic}/${r.Partition}, offset ${r.Offset}`, note(`${dateTime(r.Timestamp)}, ${zone}`),
    h('p', { id: 'transaction' }, transaction(r)),
    h('h3', {}, 'Key'), content(r.Key, key || text),
    h('div.title', {}, h('h3', {}, r.Value === null ? 'Value: none, so this is a tombstone' : `Value, ${count(r.Size, 'byte')}`), r.Value !== null && button('Save the value', () => save(topic, r))),
    r.Hit && foundIn(r.Hit, text),
    r.Value !== null && content(r.Value, text, cut),
    cut && note(`These are the first ${count(shown, 'byte')}. Save the value to get all.`),
    r.Headers && table(['Header', 'Value'], r.Headers.map(x => [highlight(x.Key, text), h('pre', {}, highlight(show(x.Value), text))])))
  inspected = { topic, record: { ...r }, element }
}

/** Updates the dialog of a record, and closes it if the record no longer exists. @param {AbortSignal} signal */
export async function recheckInspected(signal) {
  if (!inspected?.element.open) return
  const { topic, record, element } = inspected
  await recheck(topic, [record], signal)
  if (element.open) patch(byId('transaction'), transaction(record))
  if (record.missing !== 'gone') return
  element.close()
  toast(`${topic}/${record.Partition} no longer has the record at offset ${record.Offset}.`)
}

/** Downloads a whole value. @param {string} topic @param {Stored} r */
async function save(topic, r) {
  const value = await api('value', { topic, partition: r.Partition, offset: r.Offset })
  const href = URL.createObjectURL(new Blob([bytesOf(value ?? '')], { type: 'application/octet-stream' }))
  h('a', { href, download: `${topic}-${r.Partition}-${r.Offset}.bin` }).dispatchEvent(new MouseEvent('click'))
  setTimeout(() => URL.revokeObjectURL(href), 60000)
}

/**
 * Asks whether records still exist, and whether their transactions have ended.
 * @param {string} topic @param {Stored[]} records @param {AbortSignal} signal
 */
export async function recheck(topic, records, signal) {
  for (const [partition, some] of Map.groupBy(records.filter(r => r.missing !== 'gone'), r => r.Partition)) {
    const query = { topic, partition, records: some.map(({ Offset, Sum }) => ({ Offset, Sum })) }
    const states = await api('recheck', query, signal)
    for (const r of some) {
      const now = states[r.Offset], isMissing = now === 'gone' || now === 'unknown'
      r.missing = isMissing ? now : undefined
      if (!isMissing) r.Transaction = now || undefined
    }
  }
}
