// An idempotent producer of kafkajs. It sends the records of each line, PARTITION:VALUE, in one call.
// If the partition is "any", kafkajs chooses it.
const { createInterface } = require('node:readline')
const { Kafka } = require('kafkajs')

async function main () {
  const requestTimeout = Number(process.env.TIMEOUT_MS ?? 30000)
  const kafka = new Kafka({ brokers: process.argv[2].split(','), requestTimeout, logCreator: () => entry => console.error(entry.log.message) })
  // The default of five retries can end before a failover of Apache Kafka does.
  const producer = kafka.producer({ idempotent: true, maxInFlightRequests: 1, retry: { retries: Number(process.env.RETRIES ?? 8) } })
  await producer.connect()
  for await (const line of createInterface({ input: process.stdin })) {
    const messages = line.split(' ').map(record => {
      const [partition, value] = record.split(':')
      return partition === 'any' ? { value } : { partition: Number(partition), value }
    })
    console.log(await producer.send({ topic: 'orders', acks: -1, messages }).then(() => 'delivered', String))
  }
}

main()
