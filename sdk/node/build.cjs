// Builds the command when npm installs from a clone or a git URL.
const { spawnSync } = require('node:child_process')
const { binary } = require('./command.js')

const { error, status } = spawnSync('go', ['build', '-trimpath', '-ldflags=-s -w', '-o', binary, './cmd/minikafka'], {
  stdio: 'inherit',
  env: { ...process.env, CGO_ENABLED: '0' },
})
if (error) console.error(`minikafka: Go is needed to install from source: get it at https://go.dev/dl (${error.message})`)
process.exit(status ?? 1)
