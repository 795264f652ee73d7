/** Load and free disk space wander around the thresholds. Checks that a node does not flap. */
import assert from 'node:assert/strict'
import type { Random } from '@mycelium/interface'
import { createWorld, type SimulationResult } from '@mycelium/simulator'
import { DEFAULT_PROMOTION, type NodeConditions, stepPromotion } from '../src/core/promotion.ts'

export const name = 'promotion'

const HOLD_MS = 10
const INIT = { holdMs: HOLD_MS, thresholds: { loadPercentMax: 80, freeDiskBytesMin: 1_000 } }
const MACHINE = { memoryBytes: 0, cores: 1, uptimeMs: 0, isOnBattery: false }
/** The measurements by zone, as load and free disk space. Most are at the edge of their zone. */
const ZONES = {
  fit: [
    [80, 1_000],
    [0, 2_000],
  ],
  margin: [
    [81, 1_000],
    [100, 1_000],
    [80, 999],
    [80, 800],
  ],
  unfit: [
    [101, 1_000],
    [80, 799],
  ],
} as const
/** A run is shorter than the 256 holds after which demotions are forgotten. */
const RUN_MS = 250 * HOLD_MS
const RUNS = 5

type Zone = keyof typeof ZONES

export function simulate(seed: number): SimulationResult {
  const world = createWorld({ seed })
  for (let count = 0; count < RUNS; count++) {
    for (const event of run(world.random)) world.coverage.hit(event)
  }
  return world.result()
}

function conditionsIn(zone: Zone, random: Random): NodeConditions {
  const [loadPercent, freeDiskBytes] = ZONES[zone][random.below(ZONES[zone].length)] ?? [0, 0]
  return { ...MACHINE, loadPercent, freeDiskBytes }
}

/** Measures once a millisecond, and returns the changes. */
function run(random: Random): ('promoted' | 'demoted')[] {
  const changes: ('promoted' | 'demoted')[] = []
  let state = DEFAULT_PROMOTION
  let zone: Zone = 'fit'
  /** The number of measurements in a row in `zone`. */
  let inARow = 0
  let demotionCount = 0
  for (let now = 0; now < RUN_MS; now++) {
    const { isPromoted } = state
    const input = { type: 'measured', conditions: conditionsIn(zone, random) } as const
    state = stepPromotion(state, input, now, INIT).state
    const heldMs = inARow++
    const isDue: boolean = isPromoted
      ? zone === 'unfit' && heldMs >= HOLD_MS
      : zone === 'fit' && heldMs >= HOLD_MS * 2 ** demotionCount
    const situation: string = `${zone} for ${heldMs} ms after ${demotionCount} demotions`
    assert.equal(state.isPromoted, isPromoted !== isDue, `wrong state when ${situation}`)
    if (isDue) changes.push(isPromoted ? 'demoted' : 'promoted')
    if (isDue && isPromoted) demotionCount++
    if (random.below(2 * HOLD_MS) > 0) continue
    const others: Zone[] = (['fit', 'margin', 'unfit'] as const).filter((one) => one !== zone)
    zone = others[random.below(others.length)] ?? zone
    inARow = 0
  }
  return changes
}
