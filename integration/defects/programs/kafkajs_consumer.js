// A consumer of kafkajs that is disconnected while it stops its fetchers, which only its log shows.
const { writeSync } = require('node:fs')
const { Kafka, logLevel } = require('kafkajs')

const tooManyFetches = 100_000

async function main () {
  let disconnecting = false
  let fetchesSinceTimer = 0
  setInterval(() => { fetchesSinceTimer = 0 }, 1).unref()

  /** @param {import('kafkajs').LogEntry} entry */
  function onLog ({ log }) {
    if (log.message === 'Stopping fetchers...' && !disconnecting) {
      disconnecting = true
      consumer.disconnect().then(() => console.log('disconnected'))
    }
    if (log.message === 'consumer not running, exiting' && ++fetchesSinceTimer === tooManyFetches) {
      writeSync(1, 'the event loop is blocked\n')
      process.exit()
    }
  }

  const kafka = new Kafka({ brokers: process.argv[2].split(','), logLevel: logLevel.DEBUG, logCreator: () => onLog })
  const consumer = kafka.consumer({ groupId: 'readers', maxWaitTimeInMs: 500, metadataMaxAge: 500 })
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({ eachMessage: async ({ message }) => console.log(String(message.value)) })
}

main()
