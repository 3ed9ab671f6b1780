// What the types of the package for Node accept and refuse. This is compiled, not run.
import { Cluster, withCluster } from 'minikafka'

declare const words: string[]

await using kafka = await Cluster.start()
kafka.firstRun satisfies boolean
const [record] = await kafka.records('orders')
record.value_base64 satisfies string | undefined
record.valueBytes satisfies Uint8Array | null
const report = await kafka.audit()
report.lost[0].producer?.acks satisfies number | undefined
report.find('lost', 'extra')
report.find(...words)
await kafka.run('split', 0, 1)
await kafka.run(words[0], 1)
await kafka.run(...words)
await kafka.accept('extra', 'lost:logs-*')

// An async function that returns a test awaits it, so it may be the body of another.
const returnsTest = async () => withCluster(() => {})
returnsTest satisfies () => Promise<void>

// @ts-expect-error
kafka.firstRun = false
// @ts-expect-error
report.find('Lost')
// @ts-expect-error
await kafka.accept('logs:lost')
// @ts-expect-error
await kafka.run('hodl')
// @ts-expect-error
await kafka.accident('crash', 'orders')
// @ts-expect-error
await kafka.fault({ effect: 'lose' })
