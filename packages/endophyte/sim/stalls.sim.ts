/**
 * Runs the simulation of takeovers with hung disks and stalled processes, and with the real time
 * limits. Most seeds let one sickness strike a protected guest, and check what that costs:
 *
 * - WAIT: clients wait no longer than the sickness justifies.
 * - DROPS and MOVES: it costs exactly the expected number of standbys and takeovers.
 * - EARLY: a standby that was dropped does not return before its time.
 * - RETURN: a machine that is back after a power failure becomes a standby in spite of overload.
 *
 * The others mix sicknesses with all other faults. All check the invariants of `takeover/judge.ts`,
 * and that the guest is protected again in the end.
 */
import assert from 'node:assert/strict'
import type { SimulationResult } from '@mycelium/simulator'
import { holdersIn } from '../src/core/vm-record.ts'
import { after, note, pick } from './takeover/events.ts'
import { Faults } from './takeover/faults.ts'
import { awaitRecovery, isProtected, type Run, runScenario } from './takeover/run.ts'
import { chooseSetup, type Setup } from './takeover/setup.ts'
import { type Cost, SICKNESSES } from './takeover/sicknesses.ts'

export const name = 'stalls'

const REAL_TIMES = { ttlMs: 3_500, silenceMsMax: 11_000, hasStalls: true }
/** The setup in which the costs of a sickness are known. */
const PLAIN: Partial<Setup> = {
  ...{ hasDisk: true, isBestEffort: false, releasedHosts: [] },
  ...{ hasReleasedLeaders: false, hasReleasedAuthority: false },
}
const START_MS = 2_000
const SICK_MS = [15_000, 25_000, 45_000]
const ROUND_MS = 100
/** A guest must be protected again within this time after the end of one sickness. */
const RECOVERY_MS_MAX = 30_000
/** After many faults, a standby may be excluded for longer, or be patient for a minute. */
const MIXED_RECOVERY_MS_MAX = 200_000
const LIMIT = { stepsMax: 1_000_000 }

export function simulate(seed: number): SimulationResult {
  const isMixed = seed % 4 === 0
  return runScenario(
    {
      seed,
      setupOf: (world) => ({ ...chooseSetup(world), ...REAL_TIMES, ...(!isMixed && PLAIN) }),
    },
    (run) => {
      run.scenario.world.clock.advanceSync(START_MS, LIMIT)
      if (isMixed) mixFaults(run)
      else strikeOnce(run)
    },
  )
}

function mixFaults(run: Run): void {
  const { scenario, machines, authority } = run
  const { clock, random } = scenario.world
  const until = clock.now() + pick(random, SICK_MS)
  for (const { disk } of machines) {
    const change = (): void => {
      if (disk === undefined) return
      disk.isHung = !disk.isHung && clock.now() < until
      if (clock.now() < until) after(clock, random.below(20_000), change)
    }
    after(clock, random.below(20_000), change)
  }
  // Other faults strike about once a second, so they begin when a disk may have hung for long.
  clock.advanceSync(random.below(until - clock.now()), LIMIT)
  const faults = new Faults(scenario, machines, authority)
  faults.start()
  clock.advanceSync(Math.min(until - clock.now(), 8_000), LIMIT)
  faults.calm()
  awaitRecovery(run, MIXED_RECOVERY_MS_MAX)
}

function strikeOnce({ scenario, machines: all }: Run): void {
  const { world, grantor, judge } = scenario
  const { clock, random } = world
  const [active, standby] = all
  assert.ok(active && standby && isProtected(scenario), 'CALM: the VM does not start')
  const seen = { waitMs: 0, drops: 0, takeovers: 0 }
  let [before, output, outputAt] = [grantor.lastGrant, judge.seen, clock.now()]
  grantor.onCommit = () => {
    const { epoch, record } = grantor.lastGrant
    const [was, is] = [before.record, record].map((one) => (one ? holdersIn(one) : []))
    if (epoch > before.epoch) seen.takeovers++
    else if (!before.record?.formerEpoch && was?.some((id) => !is?.includes(id))) seen.drops++
    before = grantor.lastGrant
  }
  const advance = (ms: number): void => {
    for (let left = ms; left > 0; left -= ROUND_MS) {
      clock.advanceSync(Math.min(left, ROUND_MS), LIMIT)
      if (judge.seen !== output) [output, outputAt] = [judge.seen, clock.now()]
      seen.waitMs = Math.max(seen.waitMs, clock.now() - outputAt)
    }
  }
  const [sickness, strike] = pick(random, Object.entries(SICKNESSES))
  note(scenario, 'all', `sickness: ${sickness}`)
  const cost = strike({ scenario, active, standby, all, advance, ms: pick(random, SICK_MS) })
  const endedAt = clock.now()
  advance(1_000)
  while (outputAt <= endedAt || !isProtected(scenario)) {
    assert.ok(clock.now() < endedAt + RECOVERY_MS_MAX, `CALM: no recovery after "${sickness}"`)
    advance(ROUND_MS)
  }
  checkCost(sickness, cost, { ...seen, excludedMs: clock.now() - endedAt })
}

function checkCost(sickness: string, allowed: Cost, seen: Required<Cost>): void {
  const { waitMs = 0, drops, takeovers, excludedMs } = seen
  const check = (holds: boolean, violation: string): void =>
    assert.ok(holds, `${violation} when ${sickness}`)
  check(waitMs <= (allowed.waitMs ?? Infinity), `WAIT: clients wait for ${waitMs} ms`)
  check(takeovers === allowed.takeovers, `MOVES: ${takeovers} takeovers`)
  check(drops === allowed.drops, `DROPS: ${drops} drops`)
  check(excludedMs >= (allowed.excludedMs ?? 0), `EARLY: a standby is back after ${excludedMs} ms`)
}
