// Nodes, accidents and faults of a cluster. index.d.ts says what their methods do.
/** @import * as api from './index' */
const { flags } = require('./command.js')

/** @type {(cluster: api.Cluster, name: string | number) => api.Node} */
const node = (cluster, name) => ({
  // Generated node methods: go test ./cmd/minikafka/packages -update
  async crash() { await cluster.run('crash', name) },
  async disconnect() { await cluster.run('disconnect', name) },
  async isolate() { await cluster.run('isolate', name) },
  async pause() { await cluster.run('pause', name) },
  async powerOff() { await cluster.run('power-off', name) },
  async resume() { await cluster.run('resume', name) },
  async shutdown() { await cluster.run('shutdown', name) },
  // End of generated node methods.
  async restart(options) { await cluster.run('restart', name, ...flags(options)) },
  async stop() { await cluster.run('shutdown', name) },
  async start() { await cluster.run('restart', name) },
  async disk(faults) { await cluster.run('disk', name, ...flags(faults, '')) },
  toString: () => String(name),
})

/** @type {(cluster: api.Cluster, id: number) => api.Accident} */
const accident = (cluster, id) => ({
  async wait(options) { await cluster.run('accident', 'wait', id, ...flags(options)) },
  async end() { await cluster.run('accident', 'end', id) },
  async happened() { return !['armed', 'disarmed'].includes(byId(await cluster.run('accident', 'list'), id).state) },
})

/** @type {(cluster: api.Cluster, id: number) => api.Fault} */
const fault = (cluster, id) => ({
  async wait(hits = 1) { await cluster.run('fault', 'wait', id, hits) },
  async hits() { return byId(await cluster.run('fault', 'list', id), id)?.hits ?? 0 },
  async remove() { await cluster.run('fault', 'remove', id) },
})

/** @type {(all: any[], id: number) => any} */
const byId = (all, id) => all.find((one) => one.id === id)

module.exports = { node, accident, fault }
