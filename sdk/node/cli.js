#!/usr/bin/env node
// The command minikafka.
const { spawn } = require('node:child_process')
const { binary } = require('./index.js')

const args = process.argv.slice(2)
if (['serve', 'proxy'].includes(args[0])) args.splice(1, 0, '--with-parent') // They would never end by themselves.

const minikafka = spawn(binary, args, { stdio: 'inherit' })
minikafka.on('exit', (code) => process.exit(code ?? 1))
process.on('SIGTERM', () => minikafka.kill())
process.on('SIGINT', () => {}) // Ctrl-C reaches both
