// A consumer of kafkajs. It prints each record, and the steps of its recovery, which only its log shows.
const { Kafka, logLevel } = require('kafkajs')

const steps = ['Kafka server has closed connection', 'Stopping fetchers...', 'Stopped fetchers']

/** @param {import('kafkajs').LogEntry} entry */
function onLog ({ log }) {
  if (steps.includes(log.message)) console.log(log.message)
}

async function main () {
  process.stdin.on('data', () => console.log('still running'))
  const kafka = new Kafka({ brokers: process.argv[2].split(','), logLevel: logLevel.DEBUG, logCreator: () => onLog })
  const consumer = kafka.consumer({ groupId: 'readers', maxWaitTimeInMs: 100, heartbeatInterval: 100, sessionTimeout: 6000 })
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({ eachMessage: async ({ message }) => console.log(String(message.value)) })
}

main()
