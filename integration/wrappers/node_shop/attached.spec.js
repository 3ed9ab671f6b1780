// Tests in a worker of jest, on the cluster of its globalSetup.
const { afterEach, beforeAll, expect, jest: { spyOn }, test } = require('@jest/globals')
const { Cluster } = require('minikafka')

const timeoutMs = 120_000
/** @type {Cluster} */
let kafka

beforeAll(async () => {
  kafka = await Cluster.attach()
  await kafka.createTopic('orders')
}, timeoutMs)
afterEach(() => kafka.finishTest(), timeoutMs)

test('a check before the accident is repeated', async () => {
  await kafka.accident('crash-before-replication', 'orders', 0)
  await kafka.requireNoLoss()
  await kafka.produce('orders', 'a pen', { acks: 1 })
  await expect(kafka.finishTest()).rejects.toThrow(/^attached.spec.js:\d+: [^]*a pen[^]*before its accident was over/)
}, timeoutMs)

test.each([1, 2])('test %i inherits nothing', async () => {
  await kafka.expect('orders', 'a book')
  await kafka.produce('orders', 'a book')
  await kafka.requireNoLoss()
}, timeoutMs)

test('another worker has its own expectations', async () => {
  await kafka.expect('orders', 'a book')
  const other = await Cluster.attach()
  await other.requireNoLoss()
  await other.close()
  await expect(kafka.finishTest()).rejects.toThrow('1 missing')
}, timeoutMs)

test('an abandoned record is named', async () => {
  const warn = spyOn(console, 'warn').mockImplementation(() => {})
  await kafka.accident('write-refused', 'orders', 0)
  await expect(kafka.produce('orders', 'a cup')).rejects.toThrow('INVALID_RECORD')
  await kafka.requireNoLoss()
  expect(warn).toHaveBeenCalledWith(expect.stringMatching(/to expect[^]*a cup/))
}, timeoutMs)

test('without a cluster', () => expect(Cluster.attach({})).rejects.toThrow('globalSetup'))
