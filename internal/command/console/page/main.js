// The frame of the page: its tabs, and the loops that keep it up to date.

import { auditCard, loadAudit, timelineCard } from './audit.js'
import { groupsTab, producersTab } from './clients.js'
import { copyAsTest } from './copy.js'
import { button, byId, explain, h, note, patch, select } from './dom.js'
import { accidentsCard, faultsCard } from './faults.js'
import { toTheSecond } from './format.js'
import { logsCard } from './logs.js'
import { nodesCard } from './nodes.js'
import { recordsTab } from './records.js'
import { allDown, go, loadPicture, loadStatus, loops, state } from './state.js'
import { absenceCard, topicsTab } from './topics.js'

/** @type {Record<string, {draw(): Child, load?(signal: AbortSignal): Promise<number>, reset?(): void}>} */
const tabs = {
  Cluster: { draw: () => [nodesCard(), absenceCard() ?? logsCard(), accidentsCard(), faultsCard()] },
  Records: recordsTab,
  Topics: topicsTab,
  Groups: groupsTab,
  Producers: producersTab,
}

function header() {
  const partitions = state.topics.get(state.topic)?.map(p => p.partition) ?? []
  return [
    h('h1', {}, h('img', { src: 'icon.svg', alt: '' }), 'minikafka'),
    h('nav', {}, Object.keys(tabs).map(tab => button(tab, () => go({ tab }), { 'aria-current': tab === state.tab && 'page' }))),
    h('div.place', {}, state.topic && [
      select('Topic', [...new Set([...state.topics.keys(), state.topic])], state.topic, topic => go({ topic, partition: 0 })),
      select('Partition', [...new Set([...partitions, state.partition])], state.partition, partition => go({ partition: +partition })),
    ]),
    button('Copy as test', copyAsTest, { class: 'primary' }),
  ]
}

/** A click needs its button to stay in place from the press to the release, however quickly records arrive. */
let isPressed = false
addEventListener('pointerdown', event => { isPressed = event.button === 0 && event.target instanceof Element && Boolean(event.target.closest('main button')) })
for (const end of ['pointerup', 'pointercancel', 'blur']) addEventListener(end, () => { isPressed = false })

function drawMain() {
  if (isPressed) return
  if (loops.status.error) return patch(byId('main'), note('Topics and records appear when the cluster responds.'))
  if (allDown(state.nodes)) return patch(byId('main'), h('div', { id: 'Cluster' }, nodesCard(), note('All nodes are down, or no broker responds. Topics and records appear when a broker is back.')))
  const problem = loops.tab.error ? h('p.problem', {}, explain(loops.tab.error)) : null
  const late = loops.tab.isLate && h('p.problem', {}, 'This tab may be out of date: it is waiting for a response of the cluster.')
  const focused = document.activeElement?.id ?? '' // The focus follows a row that moves in its list.
  patch(byId('main'), h('div', { id: state.tab }, tabs[state.tab].draw(), problem ?? late))
  if (document.activeElement === document.body) document.getElementById(focused)?.focus({ preventScroll: true })
}

function drawAside() {
  patch(byId('aside'), [auditCard(), timelineCard()])
}

function draw() {
  byId('offline').hidden = !loops.status.isStale
  patch(byId('offline'), loops.status.isStale && [
    `The cluster does not respond. The page shows it as it was at ${toTheSecond(loops.status.answeredMs)}.`,
    Boolean(loops.status.error) && ' If you have started it again and it has printed another URL, open that.',
  ])
  byId('disk').hidden = !state.diskError || Boolean(loops.status.error)
  patch(byId('disk'), state.diskError && `${state.diskError}.`)
  patch(byId('header'), header())
  drawMain()
  drawAside()
}

function readAddress() {
  const [tab, topic = '', number] = location.hash.slice(1).split('/')
  const partition = Number(number) || 0
  if (topic !== state.topic || partition !== state.partition) {
    state.topicID = ''
    Object.assign(state, { topic, partition, picture: undefined, events: [], oldAborts: 0, logs: new Map() })
    loops.picture.restart()
  }
  state.tab = Object.hasOwn(tabs, tab) ? tab : 'Cluster'
  tabs[state.tab].reset?.()
  loops.tab.error = undefined
  loops.tab.restart()
}

readAddress()
addEventListener('hashchange', () => {
  readAddress()
  draw()
})
addEventListener('redraw', drawMain)
await loadStatus()
loops.status.run(loadStatus, draw)
loops.audit.run(loadAudit, drawAside)
loops.tab.run(async signal => tabs[state.tab].load?.(signal) ?? 60000, drawMain)
loops.picture.run(loadPicture, () => {
  if (state.tab === 'Cluster') drawMain()
  if (state.picture?.eventful || state.picture?.events.length) drawAside()
})
