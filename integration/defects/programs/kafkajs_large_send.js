// A producer of kafkajs. Each line has the number of records for one call. It prints how often kafkajs has iterated over
// each record on average, which unlike a time does not depend on the machine.
const { createInterface } = require('node:readline')
const { Kafka, logLevel } = require('kafkajs')

const record = { value: 'a book' }
let visits = 0

Reflect.set(Array.prototype, Symbol.iterator, /** @this {unknown[]} */ function () {
  if (this[0] === record) visits += this.length
  return this.values()
})

async function main () {
  const producer = new Kafka({ brokers: process.argv[2].split(','), logLevel: logLevel.NOTHING }).producer()
  await producer.connect()
  for await (const line of createInterface({ input: process.stdin })) {
    const messages = Array(Number(line)).fill(record)
    visits = 0
    await producer.send({ topic: 'orders', messages })
    console.log(`about ${Math.round(visits / messages.length / 100) * 100} times`)
  }
}

main()
