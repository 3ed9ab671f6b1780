// A button for each fault, repair and accident of the command's table.

import { reword } from './api.js'
import { click } from './clicks.js'
import { ask, badge, button, byId, card, field, form, h, note, valuesOf } from './dom.js'
import { nameOf } from './format.js'
import { about, chosen, state } from './state.js'

/** @param {string} kind */
const verbsOf = kind => about.verbs.filter(v => v.kind === kind)

/** @param {Verb} verb @param {Strings} values */
const flagsOf = (verb, values) => Object.fromEntries(verb.flags.map(f => [f.name, values[`--${f.name}`].trim()]).filter(([, value]) => value))

/** Turns Kafka's orders-0 into orders/0, which copied tests rely on. @param {string} arg */
const respell = arg => arg.trim().replace(/^(.+)[-:](\d+)$/, (all, topic, n) => state.topics.has(topic) && !state.topics.has(all) ? `${topic}/${n}` : all)

export function accidentsCard() {
  const verbs = verbsOf('accident')
  if (verbs.length === 0 || !chosen()) return null
  const arm = (/** @type {Verb} */ verb) => {
    const values = valuesOf(byId('moment'))
    return click({ verb: verb.name, args: [respell(values.target) || nameOf(state)], flags: flagsOf(verb, values) })
  }
  return card('Accidents', note('Arm one, then let your program send. The cluster repairs itself.'),
    h('div.accidents', {}, verbs.map(v => button([h('b', {}, v.name.split(' ')[1]), h('small', {}, v.about)], () => arm(v)))),
    h('ul.in-force', { 'aria-label': 'Accidents' }, state.picture?.accidents.map(accident)),
    h('details', { ontoggle: forgetWhenFolded }, h('summary', {}, 'Choose the target and the moment'), form('moment', () => {}, h('div.fields', {},
      field('target', h('input', { name: 'target', placeholder: nameOf(state) }), 'a topic, a partition, group:ID or transaction:ID'),
      flagFields(verbs[0])))))
}

/** A choice that is out of sight must not apply. */
const forgetWhenFolded = () => /** @type {HTMLFormElement | null} */ (document.querySelector('details:not([open]) #moment'))?.reset()

/** Warns that an armed accident ignores the other partitions of its topic. @param {Accident} a */
export function onlyAt(a) {
  const hasOthers = a.partition >= 0 && (state.topics.get(a.topic ?? '')?.length ?? 0) > 1
  return a.state === 'armed' && hasOthers &&
    h('b.note', {}, `The armed accident waits for a record in ${nameOf(a)}, but a key can send a record elsewhere. For any partition, choose the target ${a.topic}.`)
}

/** Shows an accident that is not over, or is the last one. @param {Accident} a @param {number} i @param {Accident[]} all */
function accident(a, i, all) {
  const open = a.state === 'armed' || a.state === 'under-way'
  return (open || i === all.length - 1) && h('li', {}, badge(a.state, open ? 'warn' : a.error ? 'bad' : 'good'),
    h('span', {}, a.error ? reword(a.error) : a.story, ' ', onlyAt(a)), open && button('end', () => click({ verb: 'accident end', args: [`${a.id}`] })))
}

export function faultsCard() {
  return card('Faults', null, Object.entries({ Break: 'fault', Repair: 'repair' }).map(([label, kind]) =>
    h('div.verbs', { role: 'group', 'aria-label': label }, h('h3', {}, label), verbsOf(kind).map(v => button(v.name, () => choose(v), { title: v.about })))))
}

/** Asks for a verb's arguments, unless the page knows them. @param {Verb} verb */
function choose(verb) {
  if (verb.flags.length === 0 && verb.args.every(a => a.type === 'partition' && state.topic)) {
    return click({ verb: verb.name, args: verb.args.map(() => nameOf(state)) })
  }
  return ask(verb.about, verb.name, [
    about.help[verb.name] && h('pre.wide.note', {}, about.help[verb.name].replace(/(?<=With )--/g, '')),
    verb.args.map(a => field(a.name, h('input', { name: a.name, required: !a.optional, value: example(verb, a) }), a.repeated ? 'separate several with spaces' : '')),
    flagFields(verb),
  ], values => click({
    verb: verb.name,
    args: verb.args.flatMap(a => a.repeated ? values[a.name].split(/\s+/) : respell(values[a.name])).filter(Boolean),
    flags: flagsOf(verb, values),
  }))
}

/** @param {Verb} verb */
function flagFields(verb) {
  return verb.flags.map(f => field(f.name, f.type === 'bool'
    ? h('select', { name: `--${f.name}` }, h('option', { value: '' }, 'no'), h('option', { value: 'true' }, 'yes'))
    : h('input', { name: `--${f.name}` }), about.help[`${verb.name} --${f.name}`]))
}

/** Suggests an argument that fits the partition on the screen. @param {Verb} verb @param {Param} arg */
function example(verb, arg) {
  const { brokers } = state.nodes
  const leader = brokers.find(b => b.id === state.picture?.partition?.leader) ?? brokers[0]
  if (arg.type === 'partition' || arg.type === 'target') return state.topic && nameOf(state)
  if (arg.name === 'to' || verb.name === 'move') return brokers.find(b => b !== leader)?.id
  if (arg.type === 'node' || arg.type === 'broker') return (brokers.find(b => verb.kind === 'repair' && b.state !== 'running') ?? leader).id
  return { time: verb.name === 'chaos' ? '30s' : '200ms', share: '0.1', 'fault=value': 'slow-writes=50ms', 'number|all': 'all' }[arg.name]
}
