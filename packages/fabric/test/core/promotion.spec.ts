import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  DEFAULT_PROMOTION,
  describeLack,
  lacksOf,
  type NodeConditions,
  type PromotionInit,
  type PromotionState,
  stepPromotion,
} from '../../src/core/promotion.ts'

const MIB = 2 ** 20
const HOLD_MS = 100
const INIT: PromotionInit = {
  holdMs: HOLD_MS,
  thresholds: {
    memoryBytesMin: 2_048 * MIB,
    freeDiskBytesMin: 1_000 * MIB,
    coresMin: 2,
    loadPercentMax: 80,
    uptimeMsMin: 600_000,
    needsMainsPower: true,
  },
}
/** A machine that is exactly at every threshold. */
const FIT: NodeConditions = {
  memoryBytes: 2_048 * MIB,
  freeDiskBytes: 1_000 * MIB,
  cores: 2,
  loadPercent: 80,
  uptimeMs: 600_000,
  isOnBattery: false,
}
const BUSY: NodeConditions = { ...FIT, loadPercent: 200 }

const measured = (state: PromotionState, conditions: NodeConditions, now: number) =>
  stepPromotion(state, { type: 'measured', conditions }, now, INIT).state

const anyConditions: fc.Arbitrary<NodeConditions> = fc.oneof(
  fc.constant(FIT),
  fc.integer({ min: 0, max: 200 }).map((loadPercent) => ({ ...FIT, loadPercent })),
  fc.integer({ min: 0, max: 2_000 }).map((free) => ({ ...FIT, freeDiskBytes: free * MIB })),
  fc.constant({ ...FIT, isOnBattery: true }),
)

/** Measurements, each with the time since the one before. */
const series = (conditions: fc.Arbitrary<NodeConditions>) =>
  fc.array(fc.tuple(fc.integer({ min: 1, max: HOLD_MS }), conditions), { minLength: 40 })

/** Returns each measurement with the states before and after it. */
function run(first: NodeConditions, samples: readonly (readonly [number, NodeConditions])[]) {
  let [state, now] = [measured(DEFAULT_PROMOTION, first, 0), 0]
  return samples.map(([afterMs, conditions]) => {
    const before = state
    now += afterMs
    state = measured(before, conditions, now)
    return { now, conditions, before, state, isChange: before.isPromoted !== state.isPromoted }
  })
}

describe('what a machine lacks', () => {
  it('is nothing at the thresholds, or without any', () => {
    expect(lacksOf(FIT, INIT.thresholds)).toEqual([])
    expect(lacksOf({ ...BUSY, isOnBattery: true }, {})).toEqual([])
  })

  it('is told with the measured and the required value, one past each threshold', () => {
    const conditions = {
      memoryBytes: FIT.memoryBytes - 1,
      freeDiskBytes: FIT.freeDiskBytes - 1,
      cores: 1,
      loadPercent: 80.1,
      uptimeMs: FIT.uptimeMs - 1,
      isOnBattery: true,
    }
    const { state, refused } = stepPromotion(
      DEFAULT_PROMOTION,
      { type: 'promote', conditions },
      0,
      INIT,
    )
    expect(state).toBe(DEFAULT_PROMOTION)
    expect(refused?.map(describeLack)).toEqual([
      'memory 2047 MiB, needs 2048 MiB',
      'free disk 999 MiB, needs 1000 MiB',
      'cores 1, needs 2',
      'uptime 9 min, needs 10 min',
      'load 81 %, needs at most 80 %',
      'on battery, needs mains power',
    ])
  })
})

describe('commands', () => {
  it('stand whatever is measured, until auto', () => {
    const promoted = stepPromotion(DEFAULT_PROMOTION, { type: 'promote', conditions: FIT }, 0, INIT)
    const demoted = stepPromotion(promoted.state, { type: 'demote' }, 0, INIT)
    expect([promoted.state.isPromoted, demoted.state.isPromoted]).toEqual([true, false])
    for (const { state } of [promoted, demoted]) {
      for (const conditions of [FIT, BUSY]) {
        expect(measured(measured(state, conditions, 0), conditions, 1e9)).toBe(state)
        const auto = stepPromotion(state, { type: 'auto', conditions }, 0, INIT).state
        expect(auto).toMatchObject({ by: 'thresholds', isPromoted: conditions === FIT })
      }
    }
  })
})

describe('thresholds', () => {
  it('leave a node promoted if none is set, also if they had demoted it', () => {
    const demoted = measured(DEFAULT_PROMOTION, BUSY, 0)
    const init = { holdMs: HOLD_MS, thresholds: { coresMin: 0, needsMainsPower: false } }
    const { state } = stepPromotion(demoted, { type: 'measured', conditions: BUSY }, 1, init)
    expect(state).toBe(DEFAULT_PROMOTION)
  })

  it('demote after the hold, and promote again after twice the hold', () => {
    const samples = [BUSY, BUSY, FIT, FIT, FIT].map((one) => [HOLD_MS, one] as const)
    const states = run(FIT, samples).map(({ state }) => state.isPromoted)
    expect(states).toEqual([true, false, false, false, true])
  })

  it('do not demote a node for a reboot', () => {
    const booted = [HOLD_MS, { ...FIT, uptimeMs: 0 }] as const
    expect(run(FIT, [booted, booted, booted]).some(({ isChange }) => isChange)).toBe(false)
  })

  it('promote only a machine that has lacked nothing for the whole hold', async () => {
    await fc.assert(
      fc.property(anyConditions, series(anyConditions), (first, samples) => {
        const steps = run(first, samples)
        for (const { now } of steps.filter(({ isChange, state }) => isChange && state.isPromoted)) {
          const held = steps.filter((one) => one.now <= now && one.now >= now - HOLD_MS)
          expect(held.flatMap((one) => lacksOf(one.conditions, INIT.thresholds))).toEqual([])
        }
      }),
    )
  })

  it('never change the state, or only its reason, twice within the hold', async () => {
    await fc.assert(
      fc.property(anyConditions, series(anyConditions), (first, samples) => {
        const steps = run(first, samples)
        const changes = steps.filter(({ isChange }) => isChange)
        const reasons = steps.filter((one) => !one.isChange && one.state.lacks !== one.before.lacks)
        for (const some of [changes, reasons]) {
          const gaps = some.map(({ now }, index) => now - (some[index - 1]?.now ?? 0))
          expect(Math.min(...gaps)).toBeGreaterThanOrEqual(HOLD_MS)
        }
      }),
    )
  })

  it('never demote for values that hover around them', async () => {
    const near = fc
      .tuple(fc.integer({ min: 60, max: 100 }), fc.integer({ min: 800, max: 1_200 }))
      .map(([loadPercent, free]) => ({ ...FIT, loadPercent, freeDiskBytes: free * MIB }))
    await fc.assert(
      fc.property(series(near), (samples) => run(FIT, samples).every(({ isChange }) => !isChange)),
    )
  })

  it('promote ever more rarely a node that its own work overloads', () => {
    let state = measured(DEFAULT_PROMOTION, FIT, 0)
    const promotedAt: number[] = []
    for (let hold = 1; hold <= 1_000; hold++) {
      const before = state
      state = measured(state, state.isPromoted ? BUSY : FIT, hold * HOLD_MS)
      if (state.isPromoted && !before.isPromoted) promotedAt.push(hold)
    }
    expect(promotedAt).toEqual([5, 12, 23, 42, 77, 144, 275, 534, 793])
    const stable = { ...state, isPromoted: true, changedAt: 0, opposedSince: 256 * HOLD_MS }
    expect(measured(stable, BUSY, 257 * HOLD_MS).demotions).toBe(1)
  })
})
