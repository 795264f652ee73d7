/** Runs the simulation of hung disks and stalled processes, and checks that it finds known bugs. */
import { runSeeds } from '@mycelium/simulator'
import { shortOrLong } from '@mycelium/test-support/long-form'
import { importPatched } from '@mycelium/test-support/patched-sources'
import { describe, expect, test } from 'vitest'
import * as stalls from '../sim/stalls.sim.ts'
import { SICKNESSES } from '../sim/takeover/sicknesses.ts'

const SEEDS = shortOrLong(100, 3_000)
/** The search for a bug stops at the first seed that finds it. */
const SEEDS_TO_FIND = 2_000

const RARE = [
  ...Object.keys(SICKNESSES).map((sickness) => `sickness: ${sickness}`),
  ...['drop', 'readmit', 'hand-over'].map((effect) => `stall: ${effect}`),
  'standby state: patient',
]

/** Each bug: its name, the check that finds it, a seed to start at, and its patch of a core. */
const BUGS: readonly (readonly [string, RegExp, number, string, string, string])[] = [
  ['a stalled standby is never dropped', /^WAIT/, 1, 'active/stalls', '...this.#drop(facts),', ''],
  [
    'one good check ends an exclusion',
    /^(DROPS|EARLY)/,
    1,
    'active/stalls',
    '(isUrgent || ',
    '(true || ',
  ],
  [
    'a second drop does not double the exclusion',
    /^EARLY/,
    38,
    'active/stalls',
    '2 ** earlier',
    '1',
  ],
  [
    "the active host's own stall counts against its standby",
    /^DROPS/,
    25,
    'active/stalls',
    'Math.min(now - this.#tickedAt, TICK_MS)',
    'now - this.#tickedAt',
  ],
  [
    'a standby is dropped while the own disk hangs',
    /^DROPS/,
    62,
    'active/stalls',
    'this.#diskWaitMs > PROMPT_MS_MAX ? undefined : ',
    '',
  ],
  [
    'a host whose disk hangs keeps its guest',
    /^WAIT/,
    9,
    'active/stalls',
    `[{ type: 'hand-over' }]`,
    '[]',
  ],
  [
    'a host hands over without a check',
    /^(MOVES|ALIVE)/,
    22,
    'active/stalls',
    '...this.#check(facts),',
    `...this.#check(facts), ...(isHung ? [{ type: 'hand-over' }] : []),`,
  ],
  ['a standby ignores its own stalls', /^MOVES/, 2, 'lease/patience', 'ms <= STALL_MS_MIN', 'true'],
  [
    'a standby is patient with a machine that is down',
    /^(WAIT|MOVES)/,
    11,
    'standby/standby',
    '&& !this.#active?.isDown &&',
    '&&',
  ],
  [
    'an update forgets the last takeover',
    /^MOVES/,
    27,
    'checkpoint/protection',
    '...(takenOverAt !== undefined && { takenOverAt }),',
    '',
  ],
]

test(`a sick machine costs no more than it must: ${SEEDS} seeds`, async () => {
  const { coverage } = await runSeeds(stalls, { packageName: 'endophyte', seeds: SEEDS })
  for (const event of RARE) expect(coverage[event] ?? 0, event).toBeGreaterThan(0)
})

describe('the simulation detects the injected bug', () => {
  test.each(BUGS)('%s', async (_, violation, first, core, right, wrong) => {
    const patch = { file: `endophyte/src/core/${core}.ts`, right, wrong }
    const patched = (await importPatched('endophyte/sim/stalls.sim.ts', [patch])) as typeof stalls
    const breaks = (seed: number): boolean => {
      try {
        patched.simulate(seed)
        return false
      } catch (error) {
        return violation.test((error as Error).message)
      }
    }
    const seed = Array.from({ length: SEEDS_TO_FIND }, (__, at) => first + at).find(breaks)
    expect(seed).toBeDefined()
    expect(() => stalls.simulate(seed ?? 0), 'the same seed without the bug').not.toThrow()
  })
})
