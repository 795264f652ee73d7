import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  BootOverlap,
  type OverlapInput,
  PAUSE_MS,
  WAIT_TTLS,
} from '../../../src/core/booting/boot-overlap.ts'

const TTL_MS = 3_500
const WAIT_MS = WAIT_TTLS * TTL_MS

type Steps = readonly (readonly [afterMs: number, input: OverlapInput])[]

interface Boot {
  readonly startedAt: number
  endedAt?: number
}

/** Plays the inputs, with a tick at each deadline, and returns the early boots. */
function play(steps: Steps, check = (_: OverlapInput, _isBooting: boolean): void => {}): Boot[] {
  const core = new BootOverlap(TTL_MS)
  const boots: Boot[] = []
  const isBooting = (): boolean => boots.length > 0 && boots.at(-1)?.endedAt === undefined
  const step = (input: OverlapInput, now: number): void => {
    for (const { type } of core.step(input, now)) {
      expect(isBooting(), 'there is one QEMU at a time').toBe(type === 'end')
      if (type === 'start') boots.push({ startedAt: now })
      else boots.at(-1)!.endedAt = now
    }
    check(input, isBooting())
  }
  let now = 0
  for (const [afterMs, input] of steps) {
    now += afterMs
    if (core.nextDeadline() <= now) step('tick', core.nextDeadline())
    step(input, now)
  }
  return boots
}

const stepsOf = (...inputs: OverlapInput[]): fc.Arbitrary<Steps> => {
  const afterMs = fc.oneof(fc.nat(200), fc.nat(2 * WAIT_MS), fc.nat(3 * PAUSE_MS.max))
  return fc.array(fc.tuple(afterMs, fc.constantFrom(...inputs)), { maxLength: 40, size: 'max' })
}
const BEFORE_THE_LEASE: OverlapInput[] = ['down', 'down', 'up', 'taken', 'failed', 'tick']

test('a guest boots early only while its host is down, and for a limited time', async () => {
  await fc.assert(
    fc.property(stepsOf(...BEFORE_THE_LEASE), (steps) => {
      const boots = play([...steps, [WAIT_MS, 'tick']], (input, isBooting) => {
        if (input !== 'down' && input !== 'tick') expect(isBooting).toBe(false)
      })
      for (const { startedAt, endedAt = Infinity } of boots) {
        expect(endedAt - startedAt).toBeLessThanOrEqual(WAIT_MS)
      }
    }),
  )
})

test('nothing starts or ends once the lease is granted', async () => {
  const all = stepsOf(...BEFORE_THE_LEASE, 'granted')
  await fc.assert(
    fc.property(stepsOf(...BEFORE_THE_LEASE), all, (before, after) => {
      const granted: Steps = [...before, [0, 'granted']]
      expect(play([...granted, ...after])).toEqual(play(granted))
    }),
  )
})

test('probes that flap for an hour cost at most a dozen boots', async () => {
  const periods = fc.array(fc.integer({ min: 1_000, max: 60_000 }), { minLength: 1 })
  await fc.assert(
    fc.property(periods, (ms) => {
      const steps: [number, OverlapInput][] = []
      for (let total = 0; total < 3_600_000; total += steps.at(-1)![0]) {
        steps.push([ms[steps.length % ms.length]!, steps.length % 2 === 0 ? 'down' : 'up'])
      }
      expect(play(steps).length).toBeLessThanOrEqual(12)
    }),
  )
})

test('after any past and a quiet time, every real failure starts a boot at once', async () => {
  await fc.assert(
    fc.property(stepsOf(...BEFORE_THE_LEASE), (past) => {
      const quiet: Steps = [...past, [0, 'up'], [PAUSE_MS.max, 'tick']]
      const lostToAnother: Steps = [
        [1, 'down'],
        [TTL_MS, 'taken'],
      ]
      const boots = play([...quiet, ...lostToAnother, ...lostToAnother, [1, 'down']])
      expect(boots.length - play(quiet).length).toBe(3)
    }),
  )
})

test('a host that stays unreachable while it renews its lease costs one boot', () => {
  const steps = Array.from({ length: 5 }, () => [PAUSE_MS.max, 'down'] as const)
  expect(play(steps)).toEqual([{ startedAt: PAUSE_MS.max, endedAt: PAUSE_MS.max + WAIT_MS }])
})
