import { expect, it } from 'vitest'
import { createUptimeReader } from '../src/uptime.ts'

function createMachine() {
  const time = { awakeMs: 0, asleepMs: 0, setMs: 0, preemptedMs: 0, reads: 0 }
  const read = createUptimeReader({
    uptimeSeconds: () => {
      const seconds = (time.awakeMs + time.asleepMs) / 1_000
      time.reads++
      time.awakeMs += time.preemptedMs
      return seconds
    },
    unixMs: () => Math.floor(time.awakeMs + time.asleepMs + time.setMs),
    awakeMs: () => time.awakeMs,
  })
  return { time, readMs: () => Math.round(1_000 * read()) }
}

it('reads the uptime once a second while the machine is awake', () => {
  const { time, readMs } = createMachine()
  for (; time.awakeMs < 3_000; time.awakeMs += 0.7) expect(readMs()).toBeCloseTo(time.awakeMs, -1)
  expect(time.reads).toBe(3)
})

it('counts a suspend at once, and not a wall clock that is set', () => {
  const { time, readMs } = createMachine()
  readMs()
  time.asleepMs = 5
  expect(readMs()).toBe(5)
  time.setMs = 60_000
  expect(readMs()).toBe(5)
})

it('counts a suspend that the wall clock hides after a second', () => {
  const { time, readMs } = createMachine()
  readMs()
  Object.assign(time, { asleepMs: 60_000, setMs: -60_000, awakeMs: 1_000 })
  expect(readMs()).toBe(61_000)
})

it('does not continue a reading during which the process was preempted', () => {
  const { time, readMs } = createMachine()
  time.preemptedMs = 500
  readMs()
  time.preemptedMs = 0
  expect(readMs()).toBe(500)
})
