// Turns clicks into the steps of a test. A test has no user who waits, and not the user's producer:
// it waits for what the user has seen, and writes the records that the audit names.

import { base64Of, bytesOf, nameOf } from './format.js'

/** @typedef {{finding: Finding, sentMs: number, record: Message}} Victim a record of a finding */

const standInNote = 'This stands in for your producer.'
const programNote = 'Run your program here: an accident waits for its request.'

/** @param {Recording} recording @param {Moment} now @param {Finding[]} findings @returns {Replay} */
export function replay(recording, now, findings) {
  /** @type {Click[]} */
  const clicks = [...recording.clicks, now]
  const victims = victimsOf(findings, clicks)
  const accidents = idsOf(clicks, command => command.verb.startsWith('accident ') && command.verb !== 'accident end')
  /** @type {Record<string, number[]>} */
  const numbered = { 'accident end': accidents, 'fault remove': idsOf(clicks, command => command.verb === 'fault add') }
  /** @type {Step[]} */
  const steps = []
  clicks.forEach((click, i) => {
    if (i > 0) steps.push(...between(clicks[i - 1], click, victims, accidents))
    if (!click.command) return
    const { command } = click, ids = numbered[command.verb]
    // A new cluster numbers faults and accidents from 1.
    const args = ids ? command.args.flatMap(arg => arg.split(',')).map(n => n === 'all' ? n : `${ids.indexOf(+n) + 1}`).filter(n => n !== '0') : command.args
    if (args.length > 0 || command.args.length === 0) steps.push({ ...command, args, nodes: click.result?.nodes })
    if (command.verb === 'fault add') steps.push({ verb: '', args: [], note: 'Run your program here: only the requests of Kafka clients meet this fault.' })
  })
  const armed = now.accidents.some(a => a.state === 'armed' && accidents.includes(a.id))
  if (accidents.length > 0) steps.push({ verb: 'accident end', args: [], note: armed ? programNote : '' })
  return { ...recording, steps: [...missingTopics(recording, steps), ...steps] }
}

/** @param {Click[]} clicks @param {(command: Command) => boolean} makes */
const idsOf = (clicks, makes) => clicks.flatMap(c => c.command && makes(c.command) ? c.result?.id ?? [] : [])

/** The audit cuts long values, and replaces bytes that are not UTF-8. @param {string} value */
const legible = value => value.replaceAll('\ufffd', '')

/** Leaves out earlier findings, and records that were clicks. @param {Finding[]} findings @param {Click[]} clicks @returns {Set<Victim>} */
function victimsOf(findings, clicks) {
  const written = clicks.flatMap(c => c.command?.records?.map(r => legible(new TextDecoder().decode(bytesOf(r.Value ?? '')))) ?? [])
  const clicked = (/** @type {string} */ value) => written.some(w => value.endsWith('…') ? w.startsWith(value.slice(0, -1)) : w === value)
  return new Set(findings.filter(f => f.producer && f.partition >= 0 && Date.parse(f.time) >= clicks[0].timeMs)
    .flatMap(finding => (finding.records ?? []).filter(r => !clicked(legible(r.value))).map(r => ({
      finding,
      sentMs: Math.min(Date.parse(r.time), Date.parse(finding.time)),
      record: { Key: r.key ? base64Of(r.key) : null, Value: base64Of(r.value), Headers: null },
    }))))
}

/** What has happened between two clicks. @param {Click} last @param {Click} next @param {Set<Victim>} victims @param {number[]} accidents */
function between(last, next, victims, accidents) {
  const due = () => [...victims].filter(v => v.sentMs < next.timeMs).sort((a, b) => a.sentMs - b.sentMs)
  /** @type {Step[]} */
  const steps = []
  for (const a of next.accidents.filter(a => accidents.includes(a.id) && ['under-way', 'repaired'].includes(a.state))) {
    const was = last.accidents.find(old => old.id === a.id)?.state ?? 'armed'
    if (was === a.state) continue
    if (!a.topic || (a.request ?? 'Produce') !== 'Produce') {
      if (was === 'armed') steps.push({ verb: '', args: [], note: programNote })
      continue
    }
    if (was === 'armed' && last.command?.verb !== 'produce') {
      const hit = due().find(({ finding: f }) => f.topic === a.topic && (a.partition < 0 || f.partition === a.partition))?.finding
      const target = nameOf(hit ?? { topic: a.topic, partition: Math.max(0, a.partition) })
      steps.push(...fillers(target, hit ? a.nth - 1 : a.nth, Boolean(a.request)), ...standIns(due().filter(v => v.finding === hit), victims))
    }
    if (a.state === 'repaired') steps.push({ verb: 'accident wait', args: [`${accidents.indexOf(a.id) + 1}`] })
  }
  steps.push(...standIns(due(), victims))
  const p = last.command?.verb === 'chaos' ? undefined : next.watched // The ISRs of chaos pass too quickly.
  if (p?.isr?.length && last.watched && `${p.isr.toSorted()}` !== `${last.watched.isr?.toSorted()}`) {
    steps.push({ verb: 'wait isr', args: [nameOf(p), ...p.isr.map(String)], flags: { timeout: '10s' }, optional: true })
  }
  return steps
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
    return [{ ...step, note: standInNote }, ...f.kind === 'duplicated' ? [{ ...step, note: 'It sends again.' }] : []]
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
