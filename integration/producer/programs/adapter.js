// The adapter of the shop for minikafka test-producer.
const { createInterface } = require('node:readline')
const { openShop } = require('./shop')

async function main() {
  const shop = await openShop(process.env.KAFKA_BOOTSTRAP_SERVERS ?? '')
  console.log('started')
  for await (const line of createInterface({ input: process.stdin })) {
    for (const [key, id] of line.split(' ').map((record) => record.split(':'))) {
      console.log(id, await shop.place(key, id).then(() => 'delivered', (error) => `failed: ${error}`))
    }
  }
  await shop.close()
}

void main()
