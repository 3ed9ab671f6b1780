// The findings and the timeline.

import { api } from './api.js'
import { badge, button, card, h, note } from './dom.js'
import { acksOf, count, dateTime, nameOf, toTheSecond, zone } from './format.js'
import { allDown, go, loops, state } from './state.js'

let lastMs = 0, troubleMs = 0

/** Audits soon after trouble, and then ever more rarely, until audits take about 1 % of the time. @param {AbortSignal} signal */
export async function loadAudit(signal) {
  const tookMs = state.audit?.took_ms ?? 0
  if (state.eventful) troubleMs = performance.now()
  state.eventful = false
  const soonMs = Math.min(5 * tookMs, 10000), rarelyMs = Math.min(2000 + 100 * tookMs, 60000)
  const restMs = Math.min(rarelyMs, Math.max(soonMs, 2 * (lastMs - troubleMs)))
  // An audit reads logs, and would use up a failing read that is meant for a client.
  const readFails = state.nodes.brokers.some(b => b.state === 'running' && b.disk?.fail_read)
  if (performance.now() >= lastMs + restMs && !readFails) await audit(signal)
  return 500
}

/** @param {AbortSignal} [signal] */
export async function audit(signal) {
  if (!allDown(state.nodes)) state.audit = await api('audit', {}, signal)
  lastMs = performance.now()
  return state.audit?.report.findings ?? []
}

export function auditCard() {
  const again = button('Audit now', () => audit().then(() => loops.audit.restart()))
  if (!state.audit) return card('Audit', again, note('Auditing…'))
  const { report, more, redelivered } = state.audit, findings = report.findings ?? []
  const clean = report.limits ? h('p.finding.warn', {}, findings.length === 0 ? 'No findings, but not everything was judged.' : 'Not everything was judged.') : h('p.finding.good', {}, 'Nothing lost, duplicated or reordered.')
  return card('Audit', again,
    h('div.findings', { 'aria-live': 'polite' }, findings.every(isHarmless) && clean, findings.map(finding)),
    redelivered > 0 && note(`${count(redelivered, 'record')} ${redelivered === 1 ? 'was' : 'were'} delivered again, which is normal when consumers restart.`),
    more > 0 && note(`${count(more, 'more finding')}: see minikafka audit --html.`),
    report.limits?.map(limit => note(limit)),
    note(`${count(report.acknowledged, 'record')} acknowledged by ${toTheSecond(report.to)}`))
}

/** @param {Finding} f */
const isHarmless = f => f.kind === 'unavailable'

/** @param {Finding} f */
function finding(f) {
  const open = () => go({ tab: 'Cluster', topic: f.topic, partition: Math.max(0, f.partition) })
  return h(`article.finding.${isHarmless(f) ? 'warn' : 'bad'}`, {},
    h('h3', {}, `${count(f.count, 'record')} ${f.kind} `, f.topic && button(nameOf(f), open, { class: 'link' })),
    f.records?.map(r => h('div.cell', { title: r.value }, h('span', {}, r.key && `${r.key} = `, r.value), r.offset >= 0 && h('small', {}, `offset ${r.offset}`))),
    h('p', {}, f.cause),
    f.producer && h('p', {}, badge(f.producer.client_id), ' ', badge(`acks=${acksOf(f.producer)}`)),
    f.group && h('p', {}, badge(`group ${f.group}`)),
    f.remedy?.split('\n').map(step => h('p', {}, h('b', {}, step))))
}

export function timelineCard() {
  /** @type {Strings} */
  const tones = { down: 'bad', truncated: 'bad', refused: 'warn', fault: 'warn', up: 'good', leads: 'accent' }
  const events = state.events.toReversed(), times = events.map(e => dateTime(e.time).split(' '))
  return card('Timeline', null, state.events.length === 0 ? note('Nothing has happened yet.')
    : h('ol.timeline', {}, events.map((e, i) => [
      times[i][0] !== times[i - 1]?.[0] && h('li.day', {}, h('time', {}, `${times[i][0]}, ${zone}`)),
      h(`li.${tones[e.kind] ?? ''}`, {},
        h('time', {}, times[i][1]), h('span', {}, e.broker >= 0 && e.kind !== 'isr' && h('b', {}, `broker ${e.broker} `), e.text)),
    ])), state.oldAborts > 0 && note(`The timeline leaves out ${count(state.oldAborts, 'earlier abort')}.`))
}
