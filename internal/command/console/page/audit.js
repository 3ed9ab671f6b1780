// The findings and the timeline.

import { api } from './api.js'
import { badge, button, card, explain, h, note } from './dom.js'
import { acksOf, count, dateTime, nameOf, number, preview, toTheSecond, zone } from './format.js'
import { allDown, go, lacksLeader, loops, state } from './state.js'

/** The client id of the page's writes. */
export const ownClient = 'minikafka'

/** When the last audit has begun and ended, and when the page has last heard of trouble. */
let beganMs = 0, lastMs = 0, troubleMs = 0

/** An audit reads logs, and would use up a failing read that is meant for a client. */
const failingReader = () => state.nodes.brokers.find(b => b.state === 'running' && b.disk?.fail_read)

/** Audits soon after trouble, and then ever more rarely, until audits take about 1 % of the time. @param {AbortSignal} signal */
export async function loadAudit(signal) {
  const tookMs = state.audit?.took_ms ?? 0
  if (state.eventful) troubleMs = performance.now()
  state.eventful = false
  const soonMs = Math.min(5 * tookMs, 10000), rarelyMs = Math.min(2000 + 100 * tookMs, 60000)
  const restMs = Math.min(rarelyMs, Math.max(soonMs, 2 * (lastMs - troubleMs)))
  if (performance.now() >= lastMs + restMs && !failingReader()) await audit(signal)
  return 500
}

/** @param {AbortSignal} [signal] */
export async function audit(signal) {
  if (allDown(state.nodes)) return
  const began = performance.now()
  state.audit = await api('audit', {}, signal)
  beganMs = began
  lastMs = performance.now()
}

/** Says why the last audit may no longer be true, if there is a reason. */
export function doubt() {
  if (loops.status.isStale) return 'The audit is paused, because the cluster does not respond.'
  if (allDown(state.nodes)) return 'The audit is paused until a node is back.'
  const reader = failingReader()
  if (reader) return `The audit is paused, because it could use up the failing read of broker ${reader.id}. "Audit now" takes that risk.`
  if (loops.audit.error) return `The audit has failed: ${explain(loops.audit.error)}`
  if (loops.audit.isLate) return 'The audit is taking long. It waits for elections and for accidents.'
  return state.eventful || troubleMs > beganMs ? 'The cluster has changed, and the next audit is due.' : ''
}

/** What the audit says beside its findings. Only a current and complete one is green. @param {Audit} audit */
function verdict({ findings, is_partial, to }) {
  const reason = doubt()
  if (reason) return h('p.finding.warn', {}, `${reason} The last one, at ${toTheSecond(to)}, found ${findings.length === 0 ? 'nothing.' : 'this:'}`)
  if (!findings.every(isHarmless)) return null
  const leaderless = [...state.topics.values()].flat().find(lacksLeader)
  if (leaderless && findings.length === 0) return h('p.finding.warn', {}, `No findings, but ${nameOf(leaderless)} has no leader.`)
  if (is_partial) return h('p.finding.warn', {}, findings.length === 0 ? 'No findings, but not everything was judged.' : 'Not everything was judged.')
  return h('p.finding.good', {}, 'Nothing lost, duplicated or reordered.')
}

export function auditCard() {
  const again = button('Audit now', () => audit().then(() => loops.audit.restart()))
  if (!state.audit) return card('Audit', again, note(doubt() || 'Auditing…'))
  const { findings, more, redelivered, limits, acknowledged, to } = state.audit
  return card('Audit', again,
    h('div.findings', { 'aria-live': 'polite' }, h('div', {}, verdict(state.audit)), findings.map(finding)),
    redelivered > 0 && note(`${count(redelivered, 'record')} ${redelivered === 1 ? 'was' : 'were'} delivered again, which is normal when consumers restart.`),
    more > 0 && note(`${count(more, 'more finding')}: see minikafka audit --html.`),
    limits?.map(limit => note(limit)),
    note(`${acknowledged > 0 ? count(acknowledged, 'record') : 'No record'} acknowledged by ${toTheSecond(to)}`))
}

/** @param {Finding} f */
export const isHarmless = f => f.kind === 'unavailable'

/** @param {Finding} f */
function finding(f) {
  const open = () => go({ tab: 'Cluster', topic: f.topic, partition: Math.max(0, f.partition) })
  const unlisted = f.count - (f.records?.length ?? 0)
  const applies = (/** @type {string} */ step) => f.producer?.client_id !== ownClient || !/your code|retr(y|ies)|client library/.test(step)
  const isPending = f.may_retry && state.topics.get(f.topic)?.[f.partition]?.trouble
  return h(`article.finding.${isHarmless(f) || isPending ? 'warn' : 'bad'}`, {},
    h('h3', {}, `${count(f.count, 'record')} ${isPending ? 'not stored yet' : f.kind} `, f.topic && button(nameOf(f), open, { class: 'link' })),
    f.records?.map(r => h('div.cell', { title: preview(r.Value) },
      h('span', {}, r.Key && `${preview(r.Key)} = `, r.Value === null ? h('i', {}, 'tombstone') : preview(r.Value)),
      r.Offset >= 0 && h('small', {}, `offset ${r.Offset}`))),
    unlisted > 0 && unlisted < f.count && note(`and ${number(unlisted)} more`),
    h('p', {}, isPending ? `${nameOf(f)} refuses the write for now. Its client may still retry, so repair the partition before the client gives up.` : f.cause),
    f.producer && h('p', {}, badge(f.producer.client_id), ' ', badge(`acks=${acksOf(f.producer)}`)),
    f.group && h('p', {}, badge(`group ${f.group}`)),
    !isPending && f.remedy?.split('\n').filter(applies).map(step => h('p', {}, h('b', {}, step))),
    !isPending && f.safe_config && h('details', {}, h('summary', {}, 'The safe config'), h('pre', {}, f.safe_config)))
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
