// The logs of a partition's replicas, side by side.

import { badge, button, card, h, note } from './dom.js'
import { count, nameOf, number, preview, toTheSecond } from './format.js'
import { writeRecord } from './records.js'
import { lacksLeader, state } from './state.js'
import { troubles } from './topics.js'

const maxRows = 8

/** @param {number} broker */
const logOf = broker => state.logs.get(broker)?.log

/** The end of the longest log that is known. @param {Partition} p */
const endOf = p => Math.max(0, ...p.replicas.map(id => logOf(id)?.log_end ?? 0))

/** @param {Partition} p @param {number} broker */
const isDown = (p, broker) => p.logs.some(l => l.broker === broker && l.log_end < 0)

/** The last offsets of the longest log. They share the rows with the leader's, if that is much shorter. @param {Partition} p */
function offsetsOf(p) {
  const end = endOf(p), half = maxRows / 2, leaderEnd = Math.min(logOf(p.leader)?.log_end ?? end, end - half)
  return [leaderEnd, end].flatMap(to => Array.from({ length: half }, (_, i) => to - half + i)).filter(offset => offset >= 0)
}

export function logsCard() {
  const p = state.picture?.partition
  if (!p) return card(nameOf(state), null, note('Loading…'))
  const offsets = offsetsOf(p)
  const rows = offsets.map((offset, i) => {
    const skipped = i > 0 ? offset - offsets[i - 1] - 1 : 0
    return [
      skipped > 0 && h('tr', {}, h('td'), h('td', { colspan: p.replicas.length }, h('small', {}, `${count(skipped, 'offset')} left out`))),
      h('tr', {}, h('th', { scope: 'row' }, offset), p.replicas.map(id => h('td', {}, cell(p, id, offset)))),
    ]
  })
  if (p.high_watermark >= 0) {
    const mark = h('tr.watermark', {}, h('td', { colspan: p.replicas.length + 1 }, h('div', {}, `high watermark ${p.high_watermark}`)))
    rows.splice(offsets.filter(offset => offset < p.high_watermark).length, 0, [mark])
  }
  return card(nameOf(p), [
    lacksLeader(p) ? badge('no leader', 'bad') : badge(`leader epoch ${p.leader_epoch}`),
    badge(`ISR ${p.isr?.toSorted((a, b) => a - b).join(', ') || 'empty'}`, p.isr?.length === p.replicas.length ? '' : 'warn'),
    button('Write a record', writeRecord),
  ], h('div.scroll.logs', {}, h('table', {},
    h('thead', {}, h('tr', {}, h('th', {}, 'offset'), p.logs.map(log => heading(p, log)))),
    h('tbody', {}, rows),
    h('tfoot', {}, h('tr', {}, h('td'), p.replicas.map(id => h('td', {}, truncation(id)))))),
  offsets.length === 0 && p.replicas.every(logOf) && note('No records. Start your producer, or write a record.')), troubles())
}

/** @param {Partition} p @param {Replica} log */
function heading(p, log) {
  const known = logOf(log.broker), behind = known ? (logOf(p.leader)?.log_end ?? endOf(p)) - known.log_end : 0
  const isRunning = state.nodes.brokers.some(b => b.id === log.broker && b.state === 'running')
  const role = log.log_end < 0 ? badge(isRunning ? 'no response' : 'down', 'bad')
    : log.broker === p.leader ? badge('leader', 'accent')
      : log.leading ? badge('old leader', 'bad')
        : p.isr?.includes(log.broker) ? badge('in sync', 'good') : badge('out of sync', 'warn')
  return h('th', { scope: 'col' }, h('b', {}, `broker ${log.broker} `), role, behind > 0 && ` ${number(behind)}\u00a0behind`, !known && ' log\u00a0unknown')
}

/** What a log has at an offset. Before its cells, only its offsets are known. @param {KnownLog} log @param {number} offset @returns {Partial<Cell> | undefined} */
function copyIn({ log_start: start, log_end: end, cells }, offset) {
  if (offset < start || offset >= end) return undefined
  return cells && offset >= end - maxRows ? cells.find(c => c.offset === offset) : {}
}

/** Whether a broker is known never to have had a record. @param {number} broker @param {number} offset @param {number} [epoch] */
function lacks(broker, offset, epoch) {
  const log = logOf(broker)
  if (!log) return false
  const otherEpoch = copyIn(log, offset)?.epoch
  return log.log_end <= offset || (epoch !== undefined && otherEpoch !== undefined && otherEpoch !== epoch)
}

/** @param {Partition} p @param {number} broker @param {number} offset */
function cell(p, broker, offset) {
  const log = logOf(broker), down = isDown(p, broker)
  if (!log) return h('div.cell.unknown', {}, h('i', {}, 'unknown'))
  const copy = copyIn(log, offset), wasDeletedMeanwhile = down && offset < p.log_start
  if (!copy || wasDeletedMeanwhile) return h('div.cell.absent')
  const alone = p.replicas.length > 1 && p.replicas.every(id => id === broker || lacks(id, offset, copy.epoch))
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
