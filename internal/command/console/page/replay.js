// Turns clicks into the steps of a test. A test has no user who waits, and not the user's producer:
// it waits for what the user has seen, and writes the records that the audit names.

import { isHarmless, ownClient } from './audit.js'
import { base64Of, nameOf } from './format.js'
import { about } from './state.js'

/** @typedef {{finding: Finding, sentMs: number, record: Message}} Victim a record of a finding */

const standInNote = 'This stands in for your producer.'
const programNote = 'Run your program here: an accident waits for its request.'
const sentNote = 'Run your program here: it has sent records at this point.'
const earlierNote = 'Run your program here: it has sent records before the first click.'
const heldNote = 'Add this when your program runs: held followers leave the ISR only after a write.'
/** @type {Step[]} */
const afterFault = [
  { verb: 'fault list', args: [], note: 'Without this, a fault that no request meets fails the test.' },
  { verb: '', args: [], note: 'Run your program here: only the requests of Kafka clients meet this fault.' },
]

/** No consumer reads the records of a test. @param {Finding} f */
export const kindOf = f => f.kind === 'read-then-lost' ? 'lost' : f.kind

/** @param {Recording} recording @param {Moment} now @param {Audit} [audit] @returns {Replay} */
export function replay(recording, now, audit) {
  const failed = now.accidents.filter(a => a.state === 'failed').map(a => a.id)
  /** An accident that has failed would fail the test. @type {Click[]} */
  const clicks = [...recording.clicks.filter(c => !(arms(c.command) && failed.includes(c.result?.id ?? 0))), now]
  const victims = audit ? victimsOf(audit, clicks) : new Set()
  const accidents = idsOf(clicks, arms)
  /** @type {Record<string, number[]>} */
  const numbered = { 'accident end': accidents, 'fault remove': idsOf(clicks, command => command.verb === 'fault add') }
  const steps = faultsAt(recording.clicks[0]), start = steps.length
  /** @type {Map<string, string>} */
  const awaited = new Map()
  clicks.forEach((click, i) => {
    if (i > 0) addAccidents(steps, clicks[i - 1], click, victims, accidents)
    steps.push(...standIns(dueAt(click, victims), victims))
    if (!steps.some(mayWrite) && i > 0 && click.batches > clicks[i - 1].batches) steps.push({ verb: '', args: [], note: sentNote })
    steps.push(...waits(clicks[i - 1], click, awaited, steps.some(s => s.verb === 'produce')))
    const step = stepOf(click, numbered)
    if (!step) return
    steps.push(step)
    if (step.verb === 'fault add') steps.push(...afterFault)
  })
  const armed = now.accidents.some(a => a.state === 'armed' && accidents.includes(a.id))
  if (armed) steps.push({ verb: '', args: [], note: programNote })
  if (!steps.some(mayWrite) && now.batches > 0) steps.splice(start, 0, { verb: '', args: [], note: earlierNote })
  if (accidents.length > 0) steps.push({ verb: 'accident end', args: [] })
  const shown = audit?.findings.filter(f => !isHarmless(f)).map(kindOf) ?? []
  // To check for findings in a cluster without any record would fail the script.
  const hasRecords = shown.length > 0 || steps.some(mayWrite)
  const kinds = hasRecords ? [...new Set(['lost', 'duplicated', ...shown])] : []
  return { brokers: recording.brokers, controllers: recording.controllers, kinds, steps: [...missingTopics(recording, steps), ...steps] }
}

/** A step without a verb is a place for the user's program. @param {Step} step */
const mayWrite = step => step.verb === 'produce' || !step.verb

/** Whether a test fails until the user's program writes a record in it. @param {Replay} test */
export const needsProgram = ({ kinds, steps }) => kinds.length > 0 && !steps.some(s => s.verb === 'produce')

/** Says what a test lacks to behave as the cluster on the page. @param {Finding | undefined} f a finding that it misses @param {Recording} recording */
export function whatIsMissing(f, { clicks }) {
  const isOld = (/** @type {number} */ timeMs) => timeMs < clicks[0]?.timeMs
  if (f && isOld(Date.parse(f.time)) && !f.records?.some(r => !isOld(r.TimeMs))) return 'That has happened before the first click that the page remembers.'
  if (f?.group) return `It lacks the consumers of the group ${f.group}: run your program in the test.`
  const program = f?.producer && f.producer.client_id !== ownClient ? `the requests of ${f.producer.client_id}: run your program in the test. It also lacks ` : ''
  return `It lacks ${program}the pauses between your clicks, and what you did before the first click or in a shell.`
}

/** @param {Command} [command] */
const arms = command => about.verbs.some(v => v.name === command?.verb && v.kind === 'accident')

/** @param {Click[]} clicks @param {(command: Command) => boolean} makes */
const idsOf = (clicks, makes) => clicks.flatMap(c => c.command && makes(c.command) ? c.result?.id ?? [] : [])

/** Causes the faults that were in force at a moment. @param {Moment} moment @returns {Step[]} */
function faultsAt({ states, cut, partitions }) {
  /** @type {(verb: string, ...nodes: string[]) => Step} */
  const onNodes = (verb, ...nodes) => ({ verb, args: nodes, nodes })
  const argOf = (/** @type {string} */ node) => node.replace('broker ', '').replace(' ', ':')
  return [
    ...partitions.filter(p => p.held).map(p => ({ verb: 'hold', args: [nameOf(p)] })),
    ...Object.entries(states).flatMap(([node, state]) => state === 'running' ? [] : onNodes(state === 'paused' ? 'pause' : 'crash', node)),
    ...cut.map(l => onNodes('cut', argOf(l.from), argOf(l.to))),
  ].map((step, i) => ({ ...step, note: i === 0 ? 'The cluster was like this at the first click.' : '' }))
}

/** Returns the step of a click, unless it has changed nothing. @param {Click} click @param {Record<string, number[]>} numbered @returns {Step | undefined} */
function stepOf({ command, result, states, failed }, numbered) {
  if (!command) return undefined
  const ids = numbered[command.verb]
  // A new cluster numbers faults and accidents from 1.
  const args = ids ? command.args.flatMap(arg => arg.split(',')).map(n => n === 'all' ? n : `${ids.indexOf(+n) + 1}`).filter(n => n !== '0') : command.args
  // The command skips a node that is in the wanted state already, but Go fails the test.
  const stops = ['crash', 'power-off', 'shutdown'].includes(command.verb)
  const isSkipped = (/** @type {string} */ node) => stops ? !['running', 'paused'].includes(states[node]) : command.verb === 'restart' && states[node] === 'running'
  const nodes = result?.nodes?.filter(node => !isSkipped(node))
  const hasNoEffect = nodes?.length === 0 || (args.length === 0 && command.args.length > 0)
  // The address of a restart belongs to the cluster on the page. Its clients must not reach a test's broker.
  const flags = command.flags?.listen ? { ...command.flags, listen: '127.0.0.1:0' } : command.flags
  return hasNoEffect ? undefined : { ...command, args, flags, nodes, id: result?.id, optional: failed, note: failed ? 'This write has failed.' : '' }
}

/** Leaves out the records of earlier findings, and those that were clicks. @param {Audit} audit @param {Click[]} clicks @returns {Set<Victim>} */
function victimsOf({ findings, from, to }, clicks) {
  const writes = clicks.filter(c => c.command?.verb === 'produce')
  return new Set(findings.filter(f => f.producer && f.partition >= 0).flatMap(finding => (finding.records ?? []).flatMap(r => {
    const foundMs = Date.parse(finding.time), isTimeOfSend = Date.parse(from) <= r.TimeMs && r.TimeMs <= Date.parse(to)
    const sentMs = isTimeOfSend ? r.TimeMs : foundMs
    const isClick = finding.producer?.client_id === ownClient && writes.some(c => c.timeMs <= sentMs && sentMs <= (c.endMs ?? 0))
    const isEarlier = Math.max(sentMs, foundMs) < clicks[0].timeMs
    return isClick || isEarlier ? [] : { finding, sentMs, record: { Key: r.Key, Value: r.Value, Headers: null } }
  })))
}

/** @param {Click} click @param {Set<Victim>} victims */
const dueAt = (click, victims) => [...victims].filter(v => v.sentMs < click.timeMs).sort((a, b) => a.sentMs - b.sentMs)

/** Adds the accidents that have happened between two clicks. @param {Step[]} steps @param {Click} last @param {Click} next @param {Set<Victim>} victims @param {number[]} accidents */
function addAccidents(steps, last, next, victims, accidents) {
  for (const a of next.accidents.filter(a => accidents.includes(a.id) && ['under-way', 'repaired'].includes(a.state))) {
    const was = last.accidents.find(old => old.id === a.id)?.state ?? 'armed'
    if (was === a.state) continue
    if (!a.topic || (a.request ?? 'Produce') !== 'Produce') {
      if (was === 'armed') steps.push({ verb: '', args: [], note: programNote })
      continue
    }
    const covers = (/** @type {string} */ name) => name === nameOf(a) || (a.partition < 0 && name.startsWith(`${a.topic}/`))
    const writes = steps.slice(steps.findIndex(s => arms(s) && s.id === a.id)).filter(s => s.verb === 'produce' && covers(s.args[0]))
    const lacking = a.nth - (a.request ? writes : writes.flatMap(s => s.records)).length
    if (lacking > 0) {
      const due = dueAt(next, victims), hit = due.find(v => covers(nameOf(v.finding)))?.finding
      const target = nameOf(hit ?? { topic: a.topic, partition: Math.max(0, a.partition) })
      steps.push(...fillers(target, hit ? lacking - 1 : lacking, Boolean(a.request)), ...standIns(due.filter(v => v.finding === hit), victims))
    }
    if (a.state === 'repaired') steps.push({ verb: 'accident wait', args: [`${accidents.indexOf(a.id) + 1}`] })
  }
}

/**
 * Waits for in-sync replicas that have changed, and for the loss of a leader. A test does not pass through the same states as the page
 * on its way, so it waits only for those that last. Which of several restarted brokers leads first is chance, too.
 * @param {Click | undefined} last @param {Click} next @param {Map<string, string>} awaited the state of each partition in the test so far
 * @param {boolean} hasWritten @returns {Step[]}
 */
function waits(last, next, awaited, hasWritten) {
  const timeout = about.setup.kafka_timings ? '60s' : '10s' // In Kafka, a slow follower stays in sync for up to 45 seconds.
  const isAmongRestarts = last?.command?.verb === 'restart' && next.command?.verb === 'restart'
  return next.partitions.flatMap(/** @returns {Step | Step[]} */ p => {
    const isr = p.isr ?? [], before = awaited.get(nameOf(p)) ?? `${p.replicas.toSorted()}`, now = p.leader < 0 ? 'none' : `${isr.toSorted()}`
    const isSettled = (/** @type {number} */ id) => next.states[id] === 'running' ? isr.includes(id) || p.held || next.isImpaired : !isr.includes(id)
    const lasts = !isAmongRestarts && (p.leader < 0 || p.replicas.every(isSettled))
    awaited.set(nameOf(p), lasts ? now : 'unknown')
    if (!lasts || now === before || last?.command?.verb === 'chaos') return [] // The ISRs of chaos pass too quickly.
    const how = p.held && !hasWritten ? { isOff: true, note: heldNote, optional: true } : { optional: true }
    if (p.leader < 0) return { verb: 'wait leader', args: [nameOf(p)], flags: { none: 'true', timeout }, ...how }
    return { verb: 'wait isr', args: [nameOf(p), ...isr.map(String)], flags: { timeout }, ...how }
  })
}

/** Records that bring on an accident. @param {string} target @param {number} length @param {boolean} singly @returns {Step[]} */
function fillers(target, length, singly) {
  const all = Array.from({ length }, (_, i) => ({ Key: null, Value: base64Of(`record-${i + 1}`), Headers: null }))
  return (singly || length === 0 ? all.map(r => [r]) : [all]).map(records => ({ verb: 'produce', args: [target], records, optional: true, note: standInNote }))
}

/** Writes some victims, and takes them from those that are left. @param {Victim[]} some @param {Set<Victim>} left @returns {Step[]} */
function standIns(some, left) {
  some.forEach(v => left.delete(v))
  return [...Map.groupBy(some, v => v.finding)].flatMap(([f, all]) => {
    const step = { verb: 'produce', args: [nameOf(f)], flags: { acks: f.producer?.acks === -1 ? 'all' : '1' }, records: all.map(v => v.record), optional: true }
    const isCut = all.some(v => [v.record.Key, v.record.Value].some(bytes => atob(bytes ?? '').endsWith(atob(base64Of('…')))))
    const note = isCut ? `${standInNote} The audit remembers only the beginning of long keys and values.` : standInNote
    return [{ ...step, note }, ...f.kind === 'duplicated' ? [{ ...step, note: 'It sends again.' }] : []]
  })
}

/** Creates the topics that the steps use before they create them. @param {Recording} recording @param {Step[]} steps @returns {Step[]} */
function missingTopics({ topics, brokers }, steps) {
  return topics.flatMap(([name, replicas]) => {
    const first = steps.find(s => s.args.some(arg => arg.split(/[/:]/)[0] === name))
    if (!first || first.verb === 'topics create') return []
    const placed = replicas.flat().every(id => brokers.includes(id))
    return { verb: 'topics create', args: [placed ? `${name}=${replicas.map(ids => ids.join(':'))}` : `${name}:${replicas.length}`] }
  })
}
