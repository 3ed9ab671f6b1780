// Lets a test end the process of its cluster.
const { subscribe } = require('node:diagnostics_channel')
const { once } = require('node:events')

const children = []
subscribe('child_process', (message) => children.push(message.process))

/** Sends a signal to the latest process of a command, such as serve, and waits for its end. */
async function end(command, signal) {
  const child = children.findLast(({ spawnargs }) => spawnargs[1] === command)
  child.ref()
  child.kill(signal)
  await once(child, 'exit')
}

module.exports = { end }
