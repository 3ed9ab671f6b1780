// Reads and writes records.

import { api } from './api.js'
import { click } from './clicks.js'
import { ask, button, card, field, form, h, note, select } from './dom.js'
import { base64Of, lines, nameOf, pair, zone } from './format.js'
import { recordTable, refreshMarks } from './rows.js'
import { endSearch, loadSearch, searchForm, searching, searchResults } from './search.js'
import { block, loops, state } from './state.js'
import { welcomeCard } from './topics.js'

const tailRows = 50
const view = { from: 'live tail', start: '', scope: 'all partitions', paused: false }
/** @type {Answers['records']} */
let page
let wantsPage = true

/** @param {Partial<typeof view>} [change] */
function reset(change) {
  Object.assign(view, { paused: false }, change)
  page = { records: [], next: {}, offline: [] }
  endSearch()
  nextPage()
}

function nextPage() {
  wantsPage = true
  loops.tab.restart()
}

const partitions = () => view.scope === 'all partitions' ? block().map(p => p.partition) : [state.partition]

/** @param {number} partition */
const logStart = partition => state.topics.get(state.topic)?.[partition]?.log_start ?? 0

/** @param {AbortSignal} signal */
async function load(signal) {
  if (searching()) return loadSearch(signal)
  await refreshMarks(page.records, signal)
  const tail = view.from === 'live tail'
  if (!state.topic || (tail ? view.paused : !wantsPage)) return 1000
  const next = Object.fromEntries(partitions().map(p => [p, page.next[p] ?? (view.from === 'offset' ? Number(view.start) : -1)]))
  const answer = await api('records', { topic: state.topic, next, tail, time_ms: view.from === 'time' && Date.parse(view.start) || 0 }, signal)
  const fresh = merge(answer.records)
  // A tail goes back when its partition has lost records, and drops those that were deleted.
  const kept = page.records.filter(r => r.Offset >= logStart(r.Partition) && r.Offset < Math.min(answer.next[r.Partition], fresh.find(f => f.Partition === r.Partition)?.Offset ?? Infinity))
  page = { ...answer, records: tail ? [...kept, ...fresh].slice(-tailRows) : fresh }
  wantsPage = false
  return fresh.length >= tailRows || !state.picture?.nodes ? 1000 : 150
}

/** Orders records by time, but keeps the order within each partition. @param {Stored[]} records */
function merge(records) {
  const queues = [...Map.groupBy(records, r => r.Partition).values()]
  const time = (/** @type {Stored[]} */ queue) => queue[0]?.Timestamp ?? Infinity
  return records.flatMap(() => queues.reduce((a, b) => time(b) < time(a) ? b : a).splice(0, 1))
}

function draw() {
  if (!state.topic) return welcomeCard()
  if (searching()) return card(`Records of ${state.topic}`, button('Write a record', writeRecord), searchForm(), searchResults())
  const tail = view.from === 'live tail', read = partitions()
  const pause = () => {
    view.paused = !view.paused
    loops.tab.restart()
  }
  return card(`Records of ${read.length === 1 ? nameOf(state) : `${state.topic}, partitions ${read[0]} to ${read.at(-1)}`}`, button('Write a record', writeRecord),
    searchForm(),
    form('reading', ({ start }) => reset({ start }),
      select('Read', ['all partitions', 'this partition'], view.scope, scope => reset({ scope })),
      select('From', ['live tail', 'offset', 'time'], view.from, from => reset({ from, start: '' })),
      tail ? button(view.paused ? 'Follow' : 'Pause', pause) : [
        field(view.from === 'time' ? `Start (${zone})` : 'Start', h('input', { id: view.from, name: 'start', value: view.start, type: view.from === 'time' ? 'datetime-local' : 'number', min: 0, step: 1 })),
        h('button', {}, 'Show'),
        button('Next page', nextPage),
      ]),
    page.records.length === 0 ? note(tail ? 'Waiting for records.' : 'No more records.')
      : recordTable(tail ? page.records.toReversed() : page.records),
    read.length > 1 && read.length !== state.topics.get(state.topic)?.length && note('The topic has more partitions. Choose one of them at the top, or search all.'),
    page.offline.length > 0 && h('p.problem', {}, `No leader answers for partition ${page.offline.join(', ')}.`))
}

/** @type {Record<string, (text: string) => Bytes>} */
const encodings = {
  text: base64Of,
  hexadecimal: text => {
    const digits = text.replace(/0x|\s/g, '')
    if (!/^([0-9a-f]{2})*$/i.test(digits)) throw new Error('Write the value as pairs of hexadecimal digits, such as 00 ff.')
    return btoa(digits.replace(/../g, byte => String.fromCharCode(parseInt(byte, 16))))
  },
  tombstone: () => null,
}

export function writeRecord() {
  const { topic, partition } = state, byKey = 'by its key'
  /** @param {Strings} values */
  const place = async values => values.key && values.Placement === byKey ? api('partition', { topic, key: base64Of(values.key) }) : partition
  ask(`Write a record to ${topic}`, 'Write', [
    h('div.wide', {}, field('Value', h('textarea', { name: 'value', rows: 4 }, 'a book'))),
    select('Format', Object.keys(encodings)),
    h('div', {}, select('acks', ['1', 'all']), h('small', {}, 'with 1, an accident can lose the record')),
    field('Key', h('input', { name: 'key' })),
    h('div', {}, select('Placement', [byKey, `partition ${partition}`]), h('small', {}, `as Kafka's Java producer does; without a key, partition ${partition}`)),
    field('Headers', h('textarea', { name: 'headers' }), 'name=value, one in each line'),
  ], async values => click({
    verb: 'produce', args: [nameOf({ topic, partition: await place(values) })], flags: { acks: values.acks },
    records: [{
      Key: base64Of(values.key) || null,
      Value: encodings[values.Format](values.value),
      Headers: lines(values.headers).map(pair).map(([Key, value]) => ({ Key, Value: base64Of(value) })),
    }],
  }))
}

export const recordsTab = { draw, load, reset }
