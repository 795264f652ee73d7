/**
 * Simulates healthy links between processes that pause: one at a time for less than the link
 * timeout, or both at once as on a suspended machine. No link may be lost, and traffic must resume
 * as soon as they run again.
 */
import assert from 'node:assert/strict'
import { createWorld, type SimulationResult } from '@mycelium/simulator'
import { STRATEGIES } from '../src/core/link-scheduler.ts'
import { LoadedLinks } from './loaded-links.ts'

export const name = 'absence'

const STEPS_MAX = 1_000_000
const ABSENCES = 4
/** A single end pauses for less than the 500 ms after which a stalled link is dropped. */
const ALONE_MS_MAX = 450
const TOGETHER_MS_MAX = 30_000
const RECOVERY_MS = 300

/**
 * Runs one seed.
 * @throws {AssertionError} if a link was lost or traffic did not resume
 */
export function simulate(seed: number): SimulationResult {
  const world = createWorld({ seed })
  const { clock, random, coverage, trace } = world
  const strategy = STRATEGIES[random.below(STRATEGIES.length)] ?? 'adaptive'
  const links = Array.from({ length: 1 + random.below(3) }, () => {
    return { speed: 5 + random.below(10), delayMs: random.below(2) * random.below(20) }
  })
  const away = { sender: 0, receiver: 0 }
  const { receiver } = new LoadedLinks(world, {
    links,
    strategy,
    pauseMs: (end) => {
      const pauseMs = away[end]
      away[end] = 0
      return pauseMs
    },
    effect: (effect) => {
      trace.add(`${clock.now()} ${effect.type}`)
      if (effect.type === 'disconnect') assert.fail(`${effect.why}, and it was only a process`)
    },
  })
  for (let absence = 0; absence < ABSENCES; absence++) {
    clock.advanceSync(200 + random.below(500), { stepsMax: STEPS_MAX })
    const who = random.below(3)
    const ms = random.below(who === 2 ? TOGETHER_MS_MAX : ALONE_MS_MAX)
    if (who !== 0) away.sender = ms
    if (who !== 1) away.receiver = ms
    coverage.hit(who === 2 ? 'both away' : 'one away')
    clock.advanceSync(ms + RECOVERY_MS, { stepsMax: STEPS_MAX })
    const before = receiver.deliveredBytes
    clock.advanceSync(RECOVERY_MS, { stepsMax: STEPS_MAX })
    assert.ok(receiver.deliveredBytes > before, `nothing came after an absence of ${ms} ms`)
  }
  return world.result()
}
