// index.d.ts says what these functions do.
const { Cluster, withCluster } = require('./cluster.js')
const { binary } = require('./command.js')
const { explore } = require('./explore.js')

module.exports = { Cluster, withCluster, explore, binary }
