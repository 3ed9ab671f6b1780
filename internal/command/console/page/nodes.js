// The nodes, their links, and the faults in force.

import { click } from './clicks.js'
import { badge, button, card, h } from './dom.js'
import { nameOf, number, size } from './format.js'
import { bootstrap, can, state } from './state.js'

/** @typedef {ClusterNode & {name: string, arg: string}} NamedNode */

export function nodesCard() {
  const all = [
    ...state.nodes.brokers.map(n => ({ ...n, name: `broker ${n.id}`, arg: `${n.id}` })),
    ...(state.nodes.controllers ?? []).map(n => ({ ...n, name: `controller ${n.id}`, arg: `controller:${n.id}` })),
  ]
  return card('Brokers', h('code.note.address', { title: 'bootstrap.servers' }, bootstrap()),
    h('div.scroll', {}, h('div.map', {}, links(all), h('div.nodes', {}, all.map(node)))),
    h('ul.in-force', { 'aria-label': 'Faults in force' }, inForce()))
}

/** @param {NamedNode} n */
function node(n) {
  const [tone, ...verbs] = { running: ['good', 'crash', 'pause'], paused: ['warn', 'crash', 'resume'] }[n.state] ?? ['bad', 'restart']
  const fenced = n.state === 'running' && n.fenced
  return h(`div.node.${fenced ? 'warn' : tone}`, { role: 'group', 'aria-label': n.name, title: n.addr },
    h('div', {}, h('b', {}, n.name), h('span.state', {}, fenced ? 'fenced' : n.active && tone === 'good' ? 'active' : n.state)),
    h('div', {}, (can('crash') ? verbs : ['disconnect']).map(verb => button(verb, () => click({ verb, args: [n.arg] })))))
}

/** Draws an arc between each two nodes. @param {NamedNode[]} all */
function links(all) {
  const arcs = all.flatMap((a, i) => all.slice(i + 1).map((b, between) => {
    const joins = (/** @type {Link} */ l) => [a, b].every(n => n.name === l.from || n.name === l.to)
    const down = a.state !== 'running' || b.state !== 'running'
    const kind = down ? 'down' : state.nodes.cut?.some(joins) ? 'cut' : state.nodes.slow?.some(joins) ? 'slow' : ''
    const reach = (between + 1) / (all.length - 1)
    const left = i + 0.85 - 0.3 * reach, right = i + between + 1.15 + 0.3 * reach, top = 1 - 1.25 * reach
    return h(`path.${kind}`, { d: `M${left} 1C${left} ${top} ${right} ${top} ${right} 1` })
  }))
  return h('svg', { viewBox: `0 0 ${all.length} 1`, preserveAspectRatio: 'none', 'aria-hidden': true }, arcs)
}

/** @param {[string, number]} field of a disk's JSON */
function diskFault([name, n]) {
  const amount = name.endsWith('_ns') ? `${number(n / 1e6)} ms` : name === 'full_after' ? size(n) : number(n)
  return `${name.replace(/_ns$/, '').replace('_', ' ')} ${amount}`
}

function inForce() {
  const { cut = [], slow = [], faults = [], brokers } = state.nodes
  const partition = state.picture?.partition
  /** @type {(kind: string, text: string, label: string, verb: string, ...args: string[]) => Child} */
  const item = (kind, text, label, verb, ...args) => h('li', {}, badge(kind, 'warn'), h('span', {}, text), button(label, () => click({ verb, args })))
  return [
    state.picture?.chaos && item('chaos', 'random faults come and go', 'end the chaos', 'chaos', '0'),
    cut.length > 0 && item('cut', cut.map(l => `${l.from} → ${l.to}`).join(', '), 'heal all links', 'heal'),
    slow.map(l => item('slow', `${l.from} → ${l.to}: ${number((l.delay_ns ?? 0) / 1e6)} ms, ${number(100 * (l.loss ?? 0))} % lost`, 'heal all links', 'heal')),
    brokers.map(b => b.disk && item('disk', `broker ${b.id}: ${Object.entries(b.disk).map(diskFault).join(', ')}`, 'repair the disk', 'disk', `${b.id}`)),
    faults.map(f => item('requests', f.fault, 'fault remove', 'fault remove', `${f.id}`)),
    partition?.held && item('held', `the followers of ${nameOf(partition)} do not copy`, 'release', 'release', nameOf(partition)),
  ]
}
