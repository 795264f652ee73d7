/** Tests the system clock and the system random source. */
import { uptime } from 'node:os'
import { describe, expect, it } from 'vitest'
import {
  createSystemClock,
  createSystemRandom,
  createUptimeClock,
  retry,
  type RetryInit,
  settleWithin,
  unlessAborted,
  withClockAndRandom,
} from '../src/system.ts'

describe('the system clock', () => {
  const clock = createSystemClock()

  it('never fires early or synchronously', async () => {
    const at = clock.now() + 5.5
    let isInCall = true
    const calledAt = new Promise<number>((resolve) => {
      clock.schedule(at, () => {
        expect(isInCall).toBe(false)
        resolve(clock.now())
      })
    })
    isInCall = false
    expect(await calledAt).toBeGreaterThanOrEqual(at)
  })

  it('cancels timers, including those far in the future', async () => {
    const called: string[] = []
    const cancel = clock.schedule(clock.now() + 1, () => called.push('cancelled'))
    const cancelFar = clock.schedule(clock.now() + 2 ** 40, () => called.push('far'))
    cancel()
    cancel()
    await new Promise<void>((resolve) => {
      clock.schedule(clock.now() + 3, resolve)
    })
    cancelFar()
    expect(called).toEqual([])
    expect(() => clock.schedule(Number.NaN, () => {})).toThrow(RangeError)
  })
})

describe('the system random source', () => {
  const random = createSystemRandom().fork('test')

  it('returns bytes, and numbers within their bound', () => {
    expect(random.bytes(16)).toHaveLength(16)
    expect(random.bytes(16)).not.toEqual(random.bytes(16))
    expect(random.below(1)).toBe(0)
    const seen = new Set(Array.from({ length: 200 }, () => random.below(3)))
    expect([...seen].sort()).toEqual([0, 1, 2])
  })

  it.each([0, -1, 1.5, 2 ** 32 + 1, Number.NaN])('refuses the bound %d', (bound) => {
    expect(() => random.below(bound)).toThrow(RangeError)
  })
})

describe('the uptime clock', () => {
  it('counts from machine boot', () => {
    const beforeMs = uptime() * 1_000
    expect(createUptimeClock().now()).toBeGreaterThanOrEqual(beforeMs)
  })

  it('includes time spent suspended, and never goes backwards', async () => {
    let seconds = 5
    let asked = 0
    const clock = createUptimeClock(() => {
      asked++
      return seconds
    })
    clock.now()
    seconds = 3_600
    await expect.poll(() => clock.now()).toBeGreaterThanOrEqual(3_600_000)
    seconds = 5
    asked = 0
    while (asked === 0) expect(clock.now()).toBeGreaterThanOrEqual(3_600_000)
  })
})

it('withClockAndRandom keeps the given dependencies and fills in missing ones', () => {
  const given = { clock: createSystemClock(), random: createSystemRandom() }
  expect(withClockAndRandom(given)).toBe(given)
  expect(withClockAndRandom({ clock: given.clock }).clock).toBe(given.clock)
  expect(withClockAndRandom({ random: given.random }).random).toBe(given.random)
  const { clock, random } = withClockAndRandom({}, () => given.clock)
  expect(clock).toBe(given.clock)
  expect(random.bytes(3)).toHaveLength(3)
})

describe('unlessAborted', () => {
  it('settles like the work without an abort', async () => {
    expect(await unlessAborted(Promise.resolve(1), undefined)).toBe(1)
    const failing = Promise.reject(new Error('failed'))
    await expect(unlessAborted(failing, new AbortController().signal)).rejects.toThrow('failed')
  })

  it('rejects with the reason of an earlier or a later abort', async () => {
    const controller = new AbortController()
    const waiting = unlessAborted(new Promise(() => {}), controller.signal)
    controller.abort('enough')
    await expect(waiting).rejects.toBe('enough')
    await expect(unlessAborted(Promise.resolve(1), controller.signal)).rejects.toBe('enough')
  })
})

describe('retry', () => {
  /** Returns how and when a call ends that succeeds at its tenth try. Timers fire at once. */
  async function endOf(init: Partial<RetryInit>): Promise<[unknown, number]> {
    let [now, tries] = [0, 0]
    const schedule = (at: number, callback: () => void): (() => void) => {
      now = at
      queueMicrotask(callback)
      return () => {}
    }
    const clock = { now: () => now, unixMs: () => 0, schedule }
    const end = await retry({ isTransient: () => true, clock, ...init }, () =>
      tries++ < 9 ? Promise.reject(new Error(`try ${tries}`)) : 'done',
    ).catch((error: Error) => error.message)
    return [end, now]
  }

  it('ends with a result, a final error, or the last error within its limits', async () => {
    expect(await endOf({})).toEqual(['done', 0])
    expect(await endOf({ isTransient: () => false })).toEqual(['try 1', 0])
    expect(await endOf({ triesMax: 3, pauseMs: 10 })).toEqual(['try 3', 20])
    expect(await endOf({ msMax: 30, pauseMs: 10 })).toEqual(['try 4', 30])
  })

  it('makes no attempt after an abort', async () => {
    const stop = new AbortController()
    const isTransient = (): boolean => (stop.abort(new Error('stopped')), true)
    expect(await endOf({ isTransient, pauseMs: 10, signal: stop.signal })).toEqual(['stopped', 0])
  })
})

it('settleWithin gives the result, or undefined for a failure and for a late one', async () => {
  const clock = createSystemClock()
  expect(await settleWithin(60_000, Promise.resolve(1), clock)).toBe(1)
  expect(await settleWithin(60_000, Promise.reject(new Error('no')), clock)).toBeUndefined()
  expect(await settleWithin(1, new Promise(() => {}), clock)).toBeUndefined()
})
