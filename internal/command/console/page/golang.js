// Writes a replay as a Go test.

import { bytesOf, hex, pair, textOf } from './format.js'
import { needsProgram } from './replay.js'

/** @param {string} text */
const quote = text => JSON.stringify(text.toWellFormed()).replaceAll('\ufeff', '\\ufeff')

/** Turns client-id into ClientID. @param {string} name */
const exported = name => name.replace(/-id$/, 'ID').replace(/(?:^|-)(.)/g, (_, letter) => letter.toUpperCase())

/** @param {string} name as the command's results have it */
const node = name => name.startsWith('controller:') ? `c.Controllers()[${name.split(':')[1]}]` : `c.Broker(${name})`

/** @param {Bytes} value */
function bytes(value) {
  if (value === null) return 'nil'
  const text = textOf(value)
  return text === undefined ? `[]byte{${Array.from(bytesOf(value), b => `0x${hex(b)}`).join(', ')}}` : `[]byte(${quote(text)})`
}

/** @param {Message} r */
function record(r) {
  const headers = r.Headers?.map(x => `{Key: ${quote(x.Key)}, Value: ${bytes(x.Value)}}`).join(', ')
  const fields = [r.Key !== null && `Key: ${bytes(r.Key)}`, `Value: ${bytes(r.Value)}`, headers && `Headers: []minikafka.Header{${headers}}`]
  return `minikafka.Record{${fields.filter(Boolean).join(', ')}}`
}

function duration(text = '0') {
  /** @type {Record<string, number>} */
  const units = { h: 3600e9, m: 60e9, s: 1e9, ms: 1e6, ns: 1 }
  const ns = Math.round([...text.matchAll(/([\d.]+)([^\d.]+)/g)].reduce((sum, [, n, unit]) => sum + +n * (units[unit] ?? 1e3), 0))
  return text === 'until-removed' ? 'minikafka.UntilRemoved' : ns === 0 || ns % 1e6 ? `${ns}` : `${ns / 1e6}*time.Millisecond`
}

/** A field of a Fault or a Disk. @param {string[]} flag its name and value */
function structField([name, value]) {
  if (name === 'api') return `APIs: []string{${value.split(',').map(quote).join(', ')}}`
  if (name === 'broker' || name === 'partition') return `${exported(name)}s: []int32{${value}}`
  if (/^(delay|slow)-/.test(name)) return `${exported(name)}: ${duration(value).replace('*', ' * ')}`
  if (/^(count|skip|seed|fail-|full-)/.test(name)) return `${exported(name)}: ${/\d/.test(value) ? BigInt(value) : 'minikafka.Always'}` // In Go, 010 is eight.
  return `${exported(name)}: ${/^(probability|top-level)/.test(name) ? value : quote(value)}`
}

/** Returns the kind of a target, and its arguments in Go. @param {string} text */
function target(text) {
  const [, kind, id] = /^(group|transaction):(.+)$/s.exec(text) ?? []
  const [topic, partition] = text.split('/')
  return kind ? [exported(kind), quote(id)] : ['', `${quote(topic)}, ${partition ? +partition : 'minikafka.AnyPartition'}`]
}

/** @param {Step} step */
const where = step => target(step.args[0])[1]

/** @param {string} call @returns {(step: Step) => string[]} */
const onNodes = call => ({ nodes = [] }) => nodes.map(n => `${node(n)}.${call}`)

/** @param {Step} step */
const nodesOf = ({ nodes = [] }) => nodes.map(node)

/** @param {string} method @param {(string | number)[]} args */
const onCluster = (method, ...args) => `c.${method}(${args.join(', ')})`

/** @param {string} list @param {string} call @returns {(step: Step) => string[]} */
const onHandles = (list, call) => ({ args }) => +args[0] ? args.map(n => `${list}[${+n - 1}].${call}`) : [`for _, h := range ${list} {`, `\th.${call}`, '}']

/** The Go of each verb, except accidents. @type {Record<string, (step: Step) => string | string[]>} */
const calls = {
  // Generated calls: go test ./cmd/minikafka/packages -update
  'add': () => onCluster('AddBroker'),
  'crash': onNodes('Crash()'),
  'cut': s => onCluster('Cut', ...nodesOf(s)),
  'delay': s => onCluster('Delay', ...nodesOf(s), duration(s.args[2]), duration(s.args[3])),
  'disconnect': onNodes('CloseClientConnections()'),
  'heal': () => onCluster('Heal'),
  'lose': s => onCluster('Lose', ...nodesOf(s), s.args[2]),
  'pause': onNodes('Pause()'),
  'power-off': onNodes('PowerOff()'),
  'remove': s => onCluster('RemoveBroker', +s.args[0]),
  'resume': onNodes('Resume()'),
  'shutdown': onNodes('Shutdown()'),
  // End of generated calls.
  disk: s => onNodes(`Disk(minikafka.Disk{${s.args.slice(1).map(pair).map(structField).join(', ')}})`)(s),
  isolate: s => onCluster('Split', ...nodesOf(s)),
  restart,
  status: () => onCluster('Status'),
  split,
  hold: s => `holds[${quote(s.args[0])}] = append(holds[${quote(s.args[0])}], c.HoldReplication(${where(s)}))`,
  release: s => [`for _, release := range holds[${quote(s.args[0])}] {`, '\trelease()', '}'],
  move: s => `c.Move${{ Group: 'Coordinator', Transaction: 'TransactionCoordinator' }[target(s.args[0])[0]] ?? 'Leader'}(${where(s)}, ${+s.args[1]})`,
  elect: s => `c.Elect(${where(s)}, ${Boolean(s.flags?.unclean)})`,
  chaos: ({ args: [time, seed = '1'] }) => duration(time) === '0' ? 'waitForChaos()'
    : `waitForChaos = c.Chaos(${BigInt(seed)}, minikafka.ChaosOptions{For: ${duration(time).replace('*', ' * ')}})`,
  'fault add': s => `faults = append(faults, c.Fault(minikafka.Fault{${Object.entries(s.flags ?? {}).map(structField).join(', ')}}))`,
  'fault list': onHandles('faults', 'Hits()'),
  'fault remove': onHandles('faults', 'Remove()'),
  'accident end': onHandles('accidents', 'End()'),
  'accident wait': onHandles('accidents', 'Wait()'),
  'wait isr': s => `${s.optional ? '_ = c.Unchecked()' : 'c'}.WaitISR(${where(s)}, ${s.args.slice(1).join(', ')})`,
  'wait leader': s => `_ = c.Unchecked().Wait("no leader", func() bool { return c.Partition(${where(s)}).Leader < 0 })`,
  'topics create': createTopic,
  'topics delete': s => `c.DeleteTopic(${quote(s.args[0])})`,
  produce,
}

/** A leader's Produce is that of acks=1. The errors of an optional step do not fail the test. @param {Step} step */
function produce(step) {
  const call = `Produce(${where(step)}, ${step.records?.map(record).join(', ')})`
  const waitLeader = `WaitLeader(${where(step)})`
  const toLeader = step.flags?.acks === '1'
  if (!step.optional) return toLeader ? `c.${waitLeader}.${call}` : `c.${call}`
  if (!toLeader) return `_, _ = c.Unchecked().${call}`
  return [`if leader, err := c.Unchecked().${waitLeader}; err == nil {`, `\t_, _ = leader.${call}`, '}']
}

/** Go changes the version and the address in a restart each. @param {Step} step */
function restart(step) {
  const { 'kafka-version': version, listen } = step.flags ?? {}
  const changes = [version && `RestartAs(${quote(version)})`, version && listen && 'Shutdown()', listen && `RestartAt(${quote(listen)})`]
  return (version || listen ? changes : ['Restart()']).flatMap(call => call ? onNodes(call)(step) : [])
}

/** @param {Step} step */
function split(step) {
  const { args, nodes = [] } = step
  const groups = args.flatMap((arg, i) => arg.split(',').filter(Boolean).map(() => i))
  if (args.length === 1 || !args.join('').includes(',')) return onCluster('Split', ...nodesOf(step))
  return nodes.flatMap((a, i) => nodes.flatMap((b, j) => groups[i] === groups[j] ? [] : `c.Cut(${node(a)}, ${node(b)})`))
}

/** @param {Step} step */
function createTopic({ args: [spec], configs = [] }) {
  const [name, partitions, factor] = spec.split(/[=:]/), placed = spec.split('=')[1]?.split(',')
  const options = [
    ...placed?.map((ids, p) => `Replicas(${p}, ${ids.replaceAll(':', ', ')})`) ?? (factor ? [`ReplicationFactor(${+factor})`] : []),
    ...configs.map(config => `TopicConfig(${pair(config).map(part => quote(part.trim())).join(', ')})`),
  ]
  return [`c.CreateTopic(${quote(name)}, ${placed?.length ?? +partitions},`, ...options.map(option => `\tminikafka.${option},`), ')']
}

/** @param {Step} step */
function accident({ verb, args, flags: { nth, request, outage } = {} }) {
  const [kind, at] = target(args[0])
  const options = [nth && `Nth(${nth})`, request && `AtRequest(${quote(request)})`, outage && `Outage(${duration(outage)})`].filter(Boolean)
  return `accidents = append(accidents, c.${kind}Accident(minikafka.${exported(verb.split(' ')[1])}, ${[at, ...options].join(', minikafka.')}))`
}

/** @param {Step} step */
function statements(step) {
  const code = step.verb ? [(calls[step.verb] ?? accident)(step)].flat() : []
  return [...step.note ? [`// ${step.note}`] : [], ...code.map(line => step.isOff ? `// ${line}` : line)]
}

const variables = {
  accidents: ['var accidents []*minikafka.Accident'],
  faults: ['var faults []*minikafka.FaultHandle'],
  holds: ['holds := map[string][]func(){}'],
  waitForChaos: ['waitForChaos := func() {}', 'defer func() { waitForChaos() }()'],
}

/** RequireNoLoss checks only for lost and duplicated records. @param {string[]} kinds */
function checkOf(kinds) {
  const others = kinds.filter(kind => !['lost', 'duplicated'].includes(kind))
  return others.length === 0 ? [] : [`if report := c.Audit(); report.Count(${others.map(quote).join(', ')}) > 0 {`, '\tt.Error(report)', '}']
}

/** The script fails likewise, because --fail-on has nothing to check. */
const checkOfRecords = ['if len(c.Batches().Producers) == 0 {', '\tt.Error("no record was sent: run your program in this test")', '}']

/** @param {Replay} replay @param {Setup} setup */
export function goTest(replay, setup) {
  const { brokers, controllers, steps, kinds } = replay
  /** @type {(call: string, configs?: Strings) => string[]} */
  const set = (call, configs = {}) => Object.entries(configs).map(config => `${call}${config.map(quote).join(', ')})`)
  const options = [
    `BrokerIDs(${brokers.join(', ')})`, controllers > 1 && `Controllers(${controllers})`, setup.kafka_timings && 'KafkaTimings()',
    setup.version && `KafkaVersion(${quote(setup.version)})`,
    ...set('Config(', setup.configs), ...brokers.flatMap(id => set(`BrokerConfig(${id}, `, setup.broker_configs[id])),
    ...set('ControllerConfig(', setup.controller_configs), 'RequireNoLoss()',
  ].filter(Boolean)
  const body = [...steps.flatMap(statements), ...checkOf(kinds), ...needsProgram(replay) ? checkOfRecords : []]
  const code = body.join('\n').replace(/"(?:[^"\\]|\\.)*"|\/\/.*/g, '')
  const declarations = Object.entries(variables).flatMap(([name, lines]) => code.includes(name) ? lines : [])
  return `package replay_test

import (
\t"testing"${code.includes('time.') ? '\n\t"time"' : ''}

\t"github.com/minikafka/minikafka"
)

// TestReplay fails if records are ${kinds.join(' or ') || 'lost'}.
func TestReplay(t *testing.T) {
\tc := minikafka.Start(t, minikafka.${options.join(', minikafka.')})
\t${[...declarations, ...body, ...code.includes('c.') ? [] : ['c.WaitHealthy()']].join('\n\t')}
}
`
}
