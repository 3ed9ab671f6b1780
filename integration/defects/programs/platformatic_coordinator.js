// A member of a group, with @platformatic/kafka. For each line, it refreshes its metadata and commits an offset.
// Its heartbeats are so rare that none comes between those steps.
const { createInterface } = require('node:readline')
const { Consumer } = require('@platformatic/kafka')

const consumer = new Consumer({
  clientId: 'shop', groupId: 'shop', bootstrapBrokers: process.argv[2].split(','), retries: 30, retryDelay: 100,
  heartbeatInterval: 120_000, sessionTimeout: 300_000, rebalanceTimeout: 300_000
})

async function main () {
  await consumer.joinGroup({})
  for await (const line of createInterface({ input: process.stdin })) {
    await consumer.metadata({ topics: ['orders'], forceUpdate: true })
    const offsets = [{ topic: 'orders', partition: 0, offset: BigInt(line), leaderEpoch: -1 }]
    console.log(await consumer.commit({ offsets }).then(() => 'committed', error => String(error.errors?.at(-1) ?? error)))
  }
}

main()
