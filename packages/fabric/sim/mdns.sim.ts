/** One node gains and loses its connections at random times. Checks when it asks by mDNS. */
import assert from 'node:assert/strict'
import { createWorld, type SimulationResult, type World } from '@mycelium/simulator'
import { MdnsSchedule } from '../src/core/mdns-schedule.ts'

export const name = 'mdns'

const HOUR_MS = 3_600_000
/** The longest random delay of a query. */
const JITTER_MS = 120
const PHASES = 40

/** A time in which the node stays connected, or stays alone. */
interface Phase {
  readonly isConnected: boolean
  readonly from: number
  readonly until: number
  readonly askedAt: readonly number[]
}

export function simulate(seed: number): SimulationResult {
  const world = createWorld({ seed })
  for (const startsConnected of [false, true]) {
    const phases = run(world, startsConnected)
    const [first = Infinity] = phases.flatMap(({ askedAt }) => askedAt)
    assert.ok(first <= JITTER_MS, 'the node does not ask at the start')
    for (const phase of phases) {
      if (phase.isConnected) checkConnected(phase, first)
      else checkAlone(phase)
    }
  }
  return world.result()
}

function run({ random }: World, startsConnected: boolean): Phase[] {
  const schedule = new MdnsSchedule(random, { asksFor: 'network', answerGapMs: 1_000 })
  schedule.step({ type: 'interfaces' }, 0)
  let now = 0
  return Array.from({ length: PHASES }, (_, index) => {
    const isConnected = (index % 2 === 0) === startsConnected
    const from = now
    const until = from + random.below(random.below(3) === 0 ? 10_000 : 5 * HOUR_MS)
    const askedAt = schedule.step({ type: 'connected', isConnected }, now).map(() => now)
    while ((now = Math.min(schedule.nextDeadline() ?? Infinity, until)) < until) {
      if (schedule.step({ type: 'tick' }, now).length > 0) askedAt.push(now)
    }
    return { isConnected, from, until, askedAt }
  })
}

/** Returns the times between the start of a phase, its queries and its end. */
function gapsOf({ from, until, askedAt }: Phase): number[] {
  return [...askedAt, until].map((at, index) => at - (askedAt[index - 1] ?? from))
}

function checkConnected(phase: Phase, firstAskedAt: number): void {
  const gaps = gapsOf(phase)
  for (const [index, at] of phase.askedAt.entries()) {
    const isAllowed = at === firstAskedAt || (gaps[index] ?? 0) >= HOUR_MS
    assert.ok(isAllowed, `a connected node asks again within an hour, at ${at} ms`)
  }
  assert.ok(Math.max(...gaps) <= 1.1 * HOUR_MS, 'a connected node omits its hourly query')
}

/** The first query comes within 5 minutes. The pauses then at most double, up to an hour. */
function checkAlone(phase: Phase): void {
  const gaps = gapsOf(phase)
  for (const [index, gapMs] of gaps.entries()) {
    const doubledMs = index < 2 ? 300_000 : 2 * (gaps[index - 1] ?? 0)
    const isInTime = gapMs <= Math.min(doubledMs, HOUR_MS) + JITTER_MS
    assert.ok(isInTime, `a node without members does not ask for ${gapMs} ms`)
    const isBetweenQueries = index > 0 && index < gaps.length - 1
    assert.ok(!isBetweenQueries || gapMs >= 1_000, 'a node asks twice within a second')
  }
}
