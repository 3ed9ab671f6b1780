// A transactional producer of kafkajs. It sends and commits each line as a record. If it cannot, it aborts.
const { createInterface } = require('node:readline')
const { Kafka } = require('kafkajs')

async function main () {
  // The default of five retries can end before Apache Kafka has a coordinator.
  const retry = { retries: 60, maxRetryTime: 1000 }
  const kafka = new Kafka({ brokers: process.argv[2].split(','), retry, logCreator: () => entry => console.error(entry.log.message) })
  const producer = kafka.producer({ transactionalId: 'shop', idempotent: true, maxInFlightRequests: 1 })
  await producer.connect()
  for await (const value of createInterface({ input: process.stdin })) {
    try {
      const transaction = await producer.transaction()
      try {
        await transaction.send({ topic: 'orders', messages: [{ value }] })
        await transaction.commit()
        console.log('committed')
      } catch (e) {
        await transaction.abort()
        console.log('aborted')
      }
    } catch (e) {
      console.log(String(e))
    }
  }
}

main()
