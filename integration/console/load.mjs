// Measures a busy cluster with and without an open page, in turns: make bench-console.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { test } from 'node:test'
import { open, start } from './harness.mjs'

const rounds = 3, seconds = Number(process.env.SECONDS_PER_TURN ?? 20)

/** @param {number[]} all @param {number} share */
const quantile = (all, share) => Math.round(all.toSorted((a, b) => a - b)[Math.floor(share * all.length)])

test('1,000 partitions and 50,000 records a second', async t => {
  const cluster = await start(t, 'serve', '--topic=orders:1000', '--set=broker.session.timeout.ms=30000', '--set=replica.lag.time.max.ms=30000')
  const producer = spawn('producer', [cluster.bootstrap], { stdio: ['ignore', 'pipe', 'inherit'] }), rates = createInterface(producer.stdout)
  t.after(() => producer.kill())
  const throughput = async () => {
    let sum = 0
    for (let i = 0; i < seconds; i++) sum += Number(await once(rates, 'line'))
    return Math.round(sum / seconds)
  }
  await throughput()
  for (let round = 0; round < rounds; round++) {
    const without = await throughput()
    const { page } = await open(t, cluster.url), tools = await page.context().newCDPSession(page)
    const heapKB = async () => {
      await tools.send('HeapProfiler.collectGarbage')
      return Math.round((await tools.send('Runtime.getHeapUsage')).usedSize / 1000)
    }
    const first = await throughput(), early = await heapKB(), second = await throughput(), late = await heapKB()
    const delays = await page.evaluate(delaysMs)
    console.log(`${without} records/s without the page, ${(50 * (first + second) / without).toFixed(1)} % with it; heap ${early} kB, then ${late} kB;`,
      `changes arrive after ${quantile(delays, 0.5)} ms (median), ${quantile(delays, 0.95)} ms (95 %)`)
    await page.close()
  }
})

/** Runs in the page: the times from a request that changes the cluster to the change of the picture. */
async function delaysMs() {
  const all = []
  for (let i = 0; i < 40; i++) {
    await new Promise(resolve => setTimeout(resolve, i * 37 % 200))
    const began = performance.now(), adds = i % 2 === 0
    const command = adds ? { verb: 'fault add', flags: { api: 'DeleteAcls', effect: 'observe' } } : { verb: 'fault remove', args: ['all'] }
    await fetch('api/do', { method: 'POST', body: JSON.stringify(command) })
    while (Boolean(document.querySelector('.in-force li')) !== adds) await new Promise(resolve => setTimeout(resolve, 5))
    all.push(performance.now() - began)
  }
  return all
}
