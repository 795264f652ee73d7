/**
 * Simulates three links of known speed under full load. One goes silent, and its traffic briefly
 * overflows the queue of another. A second later, both remaining links must run at full speed.
 */
import assert from 'node:assert/strict'
import { createWorld, type SimulationResult } from '@mycelium/simulator'
import { STRATEGIES } from '../src/core/link-scheduler.ts'
import { LoadedLinks } from './loaded-links.ts'

export const name = 'rates'

const STEPS_MAX = 1_000_000
const WARM_MS = 1_000
const RECOVERY_MS_MAX = 1_000
const WINDOW_MS = 500
const WINDOWS = 2
const SHARE = 0.9

/**
 * Runs one seed.
 * @throws {AssertionError} if the remaining links run below their capacity
 */
export function simulate(seed: number): SimulationResult {
  const world = createWorld({ seed })
  const { clock, random, coverage } = world
  const strategy = STRATEGIES[random.below(STRATEGIES.length)] ?? 'adaptive'
  coverage.hit(strategy)
  const links = Array.from({ length: 3 }, () => {
    return { speed: 10 + random.below(20), delayMs: random.below(2) * random.below(20) }
  })
  const pauseMs = (): number => (random.below(50) === 0 ? random.below(5) : 0)
  const { receiver, streams } = new LoadedLinks(world, { links, strategy, pauseMs })
  clock.advanceSync(WARM_MS, { stepsMax: STEPS_MAX })
  for (const stream of streams[0] ?? []) stream.silence()
  clock.advanceSync(random.below(200), { stepsMax: STEPS_MAX })
  for (const stream of streams[1] ?? []) stream.hold(100 + random.below(200))
  clock.advanceSync(RECOVERY_MS_MAX, { stepsMax: STEPS_MAX })
  // The redundant strategy sends each fragment over both links.
  const copies = strategy === 'redundant' ? 2 : 1
  const speed = links.slice(1).reduce((sum, link) => sum + link.speed, 0) / copies
  for (let window = 0; window < WINDOWS; window++) {
    const before = receiver.deliveredBytes
    clock.advanceSync(WINDOW_MS, { stepsMax: STEPS_MAX })
    const rate = (receiver.deliveredBytes - before) / WINDOW_MS
    world.trace.add(`${clock.now()} ${rate}`)
    assert.ok(rate >= SHARE * speed, `${strategy}: ${rate} of ${speed} bytes in a millisecond`)
  }
  return world.result()
}
