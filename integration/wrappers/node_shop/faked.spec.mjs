// The tests of faked.js under vitest.
import { test, vi } from 'vitest'
import faked from './faked.js'

vi.useFakeTimers({ now: 0 })
const tests = faked(await import('minikafka'), vi.advanceTimersByTime)
for (const [name, body] of tests) test(name, body, 600_000)
