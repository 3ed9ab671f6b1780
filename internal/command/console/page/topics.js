// Topics, their partitions and their configs.

import { api } from './api.js'
import { click, tidy } from './clicks.js'
import { ask, badge, button, card, field, h, note, table } from './dom.js'
import { count, nameOf, number, settings, size } from './format.js'
import { filtered, filterField, list } from './lists.js'
import { block, bootstrap, chosen, go, isInternal, lacksLeader, loadStatus, redraw, state } from './state.js'

/** @type {Answers['configs'] | undefined} */
let configs
/** @type {Map<string, number>} */
let sizes = new Map()

export const topicsTab = {
  draw: () => [state.topics.size > 0 && listCard(), absenceCard() ?? [partitionsCard(), configsCard()]],
  reset: () => { configs = undefined },
  /** @param {AbortSignal} signal */
  async load(signal) {
    if (chosen()) configs = await api('configs', { topic: state.topic }, signal)
    redraw() // The sizes may take longer.
    sizes = new Map(Object.entries(await api('sizes', {}, signal)))
    return 3000
  },
}

/** Returns the card that takes the place of the chosen partition, unless that exists. */
export function absenceCard() {
  if (chosen()) return null
  if (!state.topic) return welcomeCard()
  const name = state.topics.has(state.topic) ? nameOf(state) : state.topic
  return card(`${name} does not exist`, button('Create a topic', createTopic), note('It appears here if it is created. You can also choose another at the top.'))
}

const troublesShown = 3

/** The sentences of status for the chosen topic. That of the chosen partition comes first. */
export function troubles() {
  const others = state.topics.get(state.topic)?.filter(p => p.partition !== state.partition) ?? []
  const all = [state.picture?.partition ?? chosen(), ...others].flatMap(p => p?.trouble ?? []), more = all.length - troublesShown
  return [
    all.slice(0, troublesShown).map(text => h('p.problem', {}, `${text}.`)),
    more > 0 && h('p.problem', {}, `Topics shows ${count(more, 'more partition')} without a leader or enough in-sync replicas.`),
  ]
}

function welcomeCard() {
  return card('This cluster has no topics yet', null, h('ol.welcome', {},
    h('li', {}, button('Create a topic', createTopic, { class: 'primary' })),
    h('li', {}, 'Start your program with ', h('code.address', {}, `bootstrap.servers=${bootstrap()}`)),
    h('li', {}, 'Break something, and see what becomes of its records.')))
}

function createTopic() {
  ask('Create a topic', 'Create', [
    field('Name', h('input', { name: 'topic', required: true, value: state.topics.has(state.topic) ? '' : state.topic, pattern: '[\\w.\\-]+' }), 'letters, digits, dots, hyphens and underscores'),
    field('Partitions', h('input', { name: 'partitions', type: 'number', required: true, min: 1, max: 100000, value: 1 })),
    field('Replicas', h('input', { name: 'replicas', type: 'number', required: true, min: 1, max: 32767, value: Math.min(3, state.nodes.brokers.length) })),
    field('Configs', h('textarea', { name: 'configs', placeholder: 'min.insync.replicas=2' }), 'name=value, one in each line'),
  ], async values => {
    if (isInternal(values.topic)) throw new Error(`${values.topic} is an internal topic, which the cluster creates itself.`)
    await click({ verb: 'topics create', args: [`${values.topic}:${+values.partitions}:${+values.replicas}`], configs: settings('Configs', values.configs) })
    await loadStatus()
    go({ topic: values.topic, partition: 0 })
  })
}

/** @param {Partition[]} partitions */
function health(partitions) {
  if (partitions.some(lacksLeader)) return badge('no leader', 'bad')
  if (partitions.some(p => p.trouble)) return badge('below the minimum ISR', 'bad')
  return partitions.every(p => p.isr?.length === p.replicas.length) ? badge('in sync', 'good') : badge('under-replicated', 'warn')
}

/** A partition without a leader has an unknown number. @param {Partition[]} partitions */
function countOffsets(partitions) {
  if (partitions.some(p => p.high_watermark < 0)) return '–'
  return number(partitions.reduce((sum, p) => sum + p.high_watermark - p.log_start, 0))
}

function listCard() {
  const topics = filtered('topic', [...state.topics], ([topic]) => [topic]).sort(([a], [b]) => +isInternal(a) - +isInternal(b))
  return card('Topics', [filterField('topic', 'a part of the name'), button('Create a topic', createTopic)],
    list('topic', state.topics.size, ['Topic', 'Partitions', 'Replicas', 'Offsets', 'Size', 'State'], topics.map(([topic, all]) => [
      button(topic, () => go({ topic, partition: 0 }), { id: `topic ${topic}`, class: 'link', 'aria-current': topic === state.topic }), number(all.length), all[0].replicas.length,
      countOffsets(all), sizes.has(topic) ? size(sizes.get(topic) ?? 0) : '–', health(all),
    ])))
}

function partitionsCard() {
  const { topic } = state
  const known = (/** @type {number} */ n) => n < 0 ? '–' : n
  const remove = () => ask(`Delete ${topic} with all its records?`, 'Delete', [], () => click({ verb: 'topics delete', args: [topic] }))
  const empty = () => ask(`Delete all records of ${topic}?`, 'Empty', [], () => tidy({ verb: 'topics empty', args: [topic] }))
  return card(`Partitions of ${topic}`, isInternal(topic) ? badge('internal') : [button('Empty the topic', empty), button('Delete the topic', remove)],
    table(['Partition', 'Leader', 'Replicas', 'ISR', 'Log start', 'High watermark', 'State'], block().map(p => [
      button(p.partition, () => go({ tab: 'Cluster', partition: p.partition }), { class: 'link' }),
      known(p.leader), p.replicas.join(', '), p.isr?.join(', '), known(p.log_start), known(p.high_watermark), health([p]),
    ])),
    block().length !== state.topics.get(topic)?.length && note('Choose another partition at the top to see more.'))
}

function configsCard() {
  const { all = {}, changed = {} } = configs ?? {}
  return card(`Configs of ${state.topic}`, null, table(['Config', 'Value'], Object.entries({ ...changed, ...all }).map(([name, value]) =>
    [name, [h('code', {}, value), ' ', name in changed && badge('not the default', 'accent')]])))
}
