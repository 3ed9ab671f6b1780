// The logs of a partition's replicas, side by side.

import { badge, button, card, h, note } from './dom.js'
import { nameOf, number, preview, toTheSecond } from './format.js'
import { writeRecord } from './records.js'
import { state } from './state.js'

const maxRows = 9 // A broker that is down may have had far more than the others.

export function logsCard() {
  const p = state.picture?.partition, from = state.picture?.from ?? 0
  if (!p) return card(nameOf(state), null, note('Loading…'))
  const end = Math.min(from + maxRows, Math.max(from, ...p.replicas.map(id => state.logs.get(id)?.log.log_end ?? 0)))
  const rows = []
  for (let offset = from; offset < end; offset++) {
    rows.push(h('tr', {}, h('th', { scope: 'row' }, offset), p.replicas.map(id => h('td', {}, cell(p, id, offset)))))
  }
  if (p.high_watermark >= 0) {
    const mark = h('tr.watermark', {}, h('td', { colspan: p.replicas.length + 1 }, h('div', {}, `high watermark ${p.high_watermark}`)))
    rows.splice(Math.max(0, p.high_watermark - from), 0, mark)
  }
  return card(nameOf(p), [
    p.leader < 0 ? badge('no leader', 'bad') : badge(`leader epoch ${p.leader_epoch}`),
    badge(`ISR ${p.isr?.toSorted((a, b) => a - b).join(', ') || 'empty'}`, p.isr?.length === p.replicas.length ? '' : 'warn'),
    button('Write a record', writeRecord),
  ], h('div.scroll.logs', {}, h('table', {},
    h('thead', {}, h('tr', {}, h('th', {}, 'offset'), p.logs.map(log => heading(p, log)))),
    h('tbody', {}, rows),
    h('tfoot', {}, h('tr', {}, h('td'), p.replicas.map(id => h('td', {}, truncation(id)))))),
  end === 0 && note('No records yet. Start your producer, or write a record.')))
}

/** @param {Partition} p @param {Replica} log */
function heading(p, log) {
  const behind = Math.max(...p.logs.map(l => l.log_end)) - log.log_end
  const role = log.log_end < 0 ? badge('down', 'bad')
    : log.broker === p.leader ? badge('leader', 'accent')
      : log.leading ? badge('old leader', 'bad')
        : p.isr?.includes(log.broker) ? badge('in sync', 'good') : badge('out of sync', 'warn')
  return h('th', { scope: 'col' }, h('b', {}, `broker ${log.broker} `), role, log.log_end >= 0 && behind > 0 && ` ${number(behind)}\u00a0behind`)
}

/** What a broker has at an offset. Without cells, only its offsets are known. @param {number} broker @param {number} offset @returns {Partial<Cell> | undefined} */
function copyOn(broker, offset) {
  const { log, cells } = state.logs.get(broker) ?? {}
  if (!log || offset < log.log_start || offset >= log.log_end) return undefined
  const { log_start: start = 0, logs = [] } = state.picture?.partition ?? {}
  const isDown = logs.some(l => l.broker === broker && l.log_end < 0)
  if (isDown && offset < start) return undefined // It was deleted while the broker was down.
  return cells ? cells.find(c => c.offset === offset) : {}
}

/** @param {Partition} p @param {number} broker @param {number} offset */
function cell(p, broker, offset) {
  const copy = copyOn(broker, offset)
  if (!copy) return h('div.cell.absent')
  const alone = p.replicas.length > 1 && p.replicas.every(id => {
    const other = copyOn(id, offset)
    if (id === broker) return true
    if (!other) return (state.logs.get(id)?.log.log_end ?? p.high_watermark) <= offset
    return other.epoch !== undefined && copy.epoch !== undefined && other.epoch !== copy.epoch
  })
  const down = p.logs.some(l => l.broker === broker && l.log_end < 0)
  return h(`div.cell.${alone ? 'alone' : ''}.${down ? 'down' : ''}`, {},
    h('span', {}, copy.marker ? h('i', {}, 'transaction marker') : copy.value === undefined ? h('i', {}, 'record') : preview(copy.value)),
    h('small', {}, alone ? 'only here' : copy.epoch !== undefined && `epoch ${copy.epoch}`))
}

/** The last truncation stays, because it may be over between two pictures. @param {number} broker */
function truncation(broker) {
  const event = state.events.findLast(e => e.kind === 'truncated' && e.broker === broker)
  return event && h('div.truncated', { id: `truncation-${event.seq}` },
    h('b', {}, 'truncated: '), event.text.replace(/offsets (\d+)-\1$/, 'offset $1'), h('small', {}, ` ${toTheSecond(event.time)}`))
}
