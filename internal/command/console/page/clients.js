// Consumer groups and producers.

import { api } from './api.js'
import { tidy } from './clicks.js'
import { ask, badge, button, card, field, h, note, patch, select, table } from './dom.js'
import { acksOf, count, nameOf, number, timeOf, zone } from './format.js'
import { filterField, filterOf, list } from './lists.js'
import { loops, redraw, state } from './state.js'

const maxRows = 100

/** The last list that the coordinators have given. @type {Answers['groups']} */
let listed = { groups: [], total: 0 }
/** Whether the coordinators have responded since the tab was opened. */
let isListed = false
/** The group that the user has chosen, and the one on the card. They differ while a filter hides the first. */
let chosenGroup = sessionStorage.getItem('group') ?? '', shownGroup = chosenGroup
/** The filter of the last list. */
let listedFor = ''
/** @type {Answers['producers'] | undefined} */
let sending

/** A longer list is refreshed more rarely. @param {number} total */
const restMs = total => 1000 + total / 4 + 3 * [...state.topics.values()].flat().length

/** The server applies the filter, because it sends only the beginning of a long list. */
const reload = () => loops.tab.restart()

export const groupsTab = {
  draw() {
    if (listed.total > 0) return groupCards()
    const isEmpty = isListed && !loops.tab.error
    return card('Groups', null, note(isEmpty ? 'No groups yet. Start a consumer with a group.id.' : 'Waiting for the coordinators to list their groups.'))
  },
  reset: () => { isListed = false },
  /** @param {AbortSignal} signal */
  async load(signal) {
    const filter = filterOf('group')
    listed = await api('groups', { filter, chosen: chosenGroup || shownGroup }, signal)
    // Only the user changes the card, with a click or with a filter.
    const ids = listed.groups.map(group => group.id)
    if (!shownGroup || filter !== listedFor) shownGroup = [chosenGroup, shownGroup].find(id => ids.includes(id)) ?? ids[0] ?? shownGroup
    sessionStorage.setItem('group', chosenGroup || shownGroup)
    listedFor = filter
    isListed = true
    return restMs(listed.total)
  },
}

/** The topics that a group reads or has read. @param {Group} group */
const topicsOf = group => [...new Set([...group.offsets.map(o => o.topic), ...group.members.flatMap(m => Object.keys(m.assigned ?? {}))])]

/**
 * The partitions of a group's topics, the furthest behind first. The lags are those of the command groups. Without a commit,
 * all records may be unread. A number is -1 if it is unknown.
 * @param {Group} group
 */
function positions(group) {
  const committed = new Map(group.lag.filter(p => p.offset >= 0).map(p => [nameOf(p), p]))
  const others = topicsOf(group).flatMap(topic => state.topics.get(topic) ?? []).filter(p => !committed.has(nameOf(p))).map(p =>
    ({ ...p, offset: -1, lag: group.type !== 'share' && p.high_watermark >= 0 ? p.high_watermark - p.log_start : -1 }))
  return [...committed.values(), ...others].sort((a, b) => b.lag - a.lag)
}

/** @param {Group} group */
function lagBadges(group) {
  const all = positions(group), known = all.filter(p => p.lag >= 0), unknown = group.type === 'share' ? 0 : all.length - known.length
  const committed = known.filter(p => p.offset >= 0), others = known.filter(p => p.offset < 0 && p.lag > 0)
  const sum = (/** @type {{lag: number}[]} */ some) => some.reduce((total, p) => total + p.lag, 0)
  const beyond = committed.filter(p => p.offset > p.high_watermark)
  const showsSum = committed.length > 0 && (unknown === 0 || sum(committed) > 0)
  return [
    showsSum && badge(`lag ${number(sum(committed))}`, sum(known) > 0 || beyond.length > 0 ? 'warn' : 'good'), ' ',
    beyond.length > 0 && badge(`committed beyond the end of ${count(beyond.length, 'partition')}`, 'warn'), ' ',
    unknown > 0 && badge(`lag unknown in ${count(unknown, 'partition')}`, 'warn'), ' ',
    others.length > 0 && badge(`${count(sum(others), 'record')} in ${count(others.length, 'partition')} without a commit`, 'warn'),
  ]
}

/** @param {Group} group */
const stateBadge = group => badge(group.state || 'no coordinator', group.state === 'Stable' ? 'good' : '')

/** Lists the groups, and shows the chosen one. */
function groupCards() {
  const shown = listed.groups
  const chosen = shown.find(group => group.id === shownGroup)
  const choose = (/** @type {Group} */ group) => {
    shownGroup = chosenGroup = group.id
    sessionStorage.setItem('group', group.id)
    redraw()
  }
  return [
    card('Groups', filterField('group', 'a group or its topic', reload), list('group', listed.total, ['Group', 'State', 'Members', 'Lag'], shown.map(group => [
      button(group.id, () => choose(group), { id: `group ${group.id}`, class: 'link', 'aria-current': group === chosen }), stateBadge(group), group.members.length, lagBadges(group),
    ])), Boolean(loops.tab.error) && note('This list may be out of date, because the last request for it has failed.')),
    chosen ? groupCard(chosen) : card(shownGroup, null, note('This group has been deleted, or the list leaves it out. Choose a group, or change the filter.')),
  ]
}

/** @param {Group['lag'][number]} p */
function positionRow(p) {
  const known = (/** @type {number} */ n) => n < 0 ? '–' : number(n)
  const lag = p.offset < 0 && p.lag > 0 ? `up to ${number(p.lag)}` : known(p.lag)
  return [nameOf(p), known(p.offset), known(p.high_watermark), [lag, p.note && h('small', {}, ` (${p.note})`)]]
}

/** @param {Group} group */
function groupCard(group) {
  const all = positions(group)
  return card(group.id, [
    stateBadge(group),
    group.type && badge(`${group.type}, on broker ${group.coordinator}`),
    lagBadges(group),
    button('Reset offsets', () => resetOffsets(group)),
    button('Delete the group', () => ask(`Delete ${group.id} with its offsets?`, 'Delete', [], () => tidy({ verb: 'groups delete', args: [group.id] }))),
  ], group.members.length === 0 ? note('No members.') : table(['Client', 'Member', 'Host', 'Partitions'], group.members.map(m => [
    m.client_id, h('code', {}, m.id), m.host, Object.entries(m.assigned ?? {}).map(([topic, some]) => h('div', {}, `${topic}: ${some.join(', ')}`)),
  ])),
  group.members.filter(m => m.time_left_ns).map(m =>
    note(`The group waits for ${m.id} of the client ${m.client_id}, for ${Math.round(Number(m.time_left_ns) / 1e9)} s more.`)),
  table(['Partition', 'Committed', 'High watermark', 'Lag'], all.slice(0, maxRows).map(positionRow)),
  all.length > maxRows && note(`These are the ${maxRows} partitions with the most lag.`))
}

/** @param {Group} group */
function resetOffsets(group) {
  const where = h('div')
  /** @type {Record<string, () => Child>} */
  const inputs = {
    offset: () => field('Offset', h('input', { name: 'at', type: 'number', min: 0, max: Number.MAX_SAFE_INTEGER, step: 1, required: true })),
    time: () => field('Time', h('input', { name: 'at', type: 'datetime-local', step: 0.001, required: true }), zone),
  }
  ask(`Reset the offsets of ${group.id}`, 'Reset', [
    field('Topics', h('input', { name: 'topics', required: true, pattern: '.*[^\\s,].*', value: topicsOf(group).join(' ') }), 'topics, or partitions such as orders/1; separate several with spaces'),
    select('To', ['start', 'end', 'offset', 'time'], 'start', to => patch(where, inputs[to]?.())),
    where,
  ], ({ topics, To, at }) => tidy({
    verb: 'groups reset', args: [group.id, ...topics.split(/[\s,]+/).filter(Boolean)], flags: { to: To === 'time' ? timeOf(at).toJSON() : To === 'offset' ? `${+at}` : To },
  }))
}

export const producersTab = {
  draw: () => !sending?.total ? card('Producers', null, note(sending ? 'No producer has sent anything since the cluster started.' : 'Loading…'))
    : card('Producers', filterField('producer', 'a part of the client id', reload), list('producer', sending.total,
      ['Client', 'acks', 'Idempotent', 'Records', 'Batches', 'Records per batch', 'Bytes per batch', 'Refused', 'Compression'],
      sending.producers.map(producerRow))),
  /** @param {AbortSignal} signal */
  async load(signal) {
    const before = sending?.total ?? 0
    sending = await api('producers', { filter: filterOf('producer') }, signal)
    state.eventful ||= sending.total > before
    return restMs(sending.total)
  },
}

/** The audit knows the acks. @param {Batches} p */
function producerRow(p) {
  const idempotent = p.producer_id >= 0
  const settings = sending?.settings?.map(t => t.producer).filter(s => s.client_id === p.client_id && s.idempotent === idempotent)
  return [
    p.client_id, [...new Set(settings?.map(acksOf))].map(acks => badge(acks, acks === 'all' ? 'good' : 'warn')), idempotent ? 'yes' : 'no',
    ...[p.records, p.batches, p.records / p.batches, p.bytes / p.batches, p.refused].map(number), Object.keys(p.codecs).join(', '),
  ]
}
