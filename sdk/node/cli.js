#!/usr/bin/env node
// The command minikafka.
const { spawn } = require('node:child_process')
const { binary } = require('./index.js')

const minikafka = spawn(binary, process.argv.slice(2), { stdio: 'inherit' })

// A second signal ends the command at once, so it must not get one both from a terminal and from this process. Node
// cannot see who else has got a signal. So a shell passes SIGINT on, because a signal for the whole process group ends
// that shell first. The shell also ends the command if this process dies, which Windows does by itself.
const script = 'while read -r signal; do kill -s "$signal" "$0"; done; kill "$0"'
const relay = process.platform === 'win32'
  ? undefined
  : spawn('/bin/sh', ['-c', script, String(minikafka.pid)], { stdio: ['pipe', 'ignore', 'ignore'] })
relay?.on('error', () => {}) // the system has no shell
relay?.stdin.on('error', () => {}) // it has ended

process.on('SIGINT', () => relay?.stdin.write('INT\n'))
process.on('SIGTERM', () => minikafka.kill())
minikafka.on('exit', (code) => {
  relay?.kill('SIGKILL')
  process.exit(code ?? 1)
})
