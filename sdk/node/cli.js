#!/usr/bin/env node
// The command minikafka.
const { spawn } = require('node:child_process')
const { binary } = require('./index.js')

const minikafka = spawn(binary, process.argv.slice(2), { stdio: 'inherit' })
minikafka.on('exit', (code) => process.exit(code ?? 1))
process.on('SIGTERM', () => minikafka.kill())
process.on('SIGINT', () => {}) // Ctrl-C reaches both
