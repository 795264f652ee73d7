/** Runs the simulation of output commit, and checks that it finds known bugs. */
import { runSeeds } from '@mycelium/simulator'
import { importPatched } from '@mycelium/test-support/patched-sources'
import { describe, expect, test } from 'vitest'
import * as protection from '../sim/protection.sim.ts'
import type * as core from '../src/core/checkpoint/protection.ts'

/** Text replacements that put a known bug back into the core. */
type Changes = readonly (readonly [right: string, wrong: string])[]

const SEEDS = 200
/** A rare bug may need more seeds than the correct core gets. The search stops at the first hit. */
const SEEDS_TO_FIND = 1_000

/** The rare events that the seeds must cover. */
const RARE = [
  'attached: filled',
  'attached: resumed',
  'standby restarted',
  'crashes',
  'crashes after shutdown',
  'effect: hold',
  'effect: open',
  'effect: release',
  'ended in order',
  'filled anew',
  'link lost',
  'nobody may take over',
  'nobody restarts it',
  'takeovers',
  'unprotected: continue',
  'unprotected: hold',
  'update: done, not answered',
  'update: later',
  'update: never',
  'update: superseded',
]

test(`any standby that may take over has all released output: ${SEEDS} fault seeds`, async () => {
  const { coverage } = await runSeeds(protection, { packageName: 'endophyte', seeds: SEEDS })
  for (const event of RARE) expect(coverage[event] ?? 0, event).toBeGreaterThan(0)
  expect(coverage['epochs to 2']).toBeGreaterThan(SEEDS * 20)
})

/** The known bugs, as text replacements in the core's source. */
const BUGS: Readonly<Record<string, Changes>> = {
  'output is held only once a standby counts': [
    [`return [{ type: 'hold' }]`, `return []`],
    [`effects.push({ type: 'in-sync'`, `effects.push({ type: 'hold' }, { type: 'in-sync'`],
  ],
  'a standby counts from the epoch at which holding began': [
    [`this.#heldFrom = epoch + 1`, `this.#heldFrom = epoch`],
  ],
  'output does not wait for a removal': [
    [
      `...this.#committed.inSync, ...(this.#pending?.inSync ?? [])`,
      `...(this.#pending ?? this.#committed).inSync`,
    ],
  ],
  'an update on its way does not count': [[`...(this.#pending?.inSync ?? []), `, ``]],
  'an update of unknown outcome does not count': [[`, ...this.#doubtful]\n  }`, `]\n  }`]],
  'a doubt about nobody is forgotten': [[`&& !this.#isDoubtful`, `&& this.#doubtful.size === 0`]],
  'output passes while an update adds a standby': [
    [
      `candidates.length === 0 && !mayEnter`,
      `this.#committed.inSync.length === 0 && (this.#pending !== undefined || !mayEnter)`,
    ],
  ],
  'output passes though a standby is about to count': [
    [`(this.#mustHold || this.#holders.length > 0)`, `this.#mustHold`],
  ],
  'who has left still counts as holding': [
    [`this.#holders.filter((id) => id !== input.standby)`, `this.#holders`],
  ],
  'output waits for one standby of several': [[`candidates.every(`, `candidates.some(`]],
  'an answer to an earlier update commits the next': [
    [`this.#isDoubtful = true`, `this.#committed = this.#pending ?? this.#committed`],
  ],
  'the end of the guest opens nothing': [
    [`if (this.#committed.state === 'stopped') return []\n    return [`, `return [`],
  ],
  'the end of the guest is not written down': [
    [
      `return { state, inSync: this.#isCaptured ? inSync : [] }`,
      `return { state: 'running', inSync: this.#isCaptured ? inSync : [] }`,
    ],
  ],
  'output that is to be held passes while nobody holds the guest': [
    [`(this.#mustHold || this.#holders.length > 0)`, `this.#holders.length > 0`],
  ],
  'output that is to be held is let out before the record names who has it': [
    [`if (this.#mustHold && !isNamed) return []`, ``],
  ],
  'output that is to be held is let out for a standby that has left': [
    [`this.#committed.inSync.some((id) => this.#holders.includes(id))`, `this.inSync.length > 0`],
  ],
  'the last who held the guest is not named any more': [
    [`inSync: this.#committed.inSync, isWaiting`, `inSync: [], isWaiting`],
  ],
}

describe('the simulation detects the injected bug', () => {
  for (const [name, changes] of Object.entries(BUGS)) {
    test(name, async () => {
      const file = 'endophyte/src/core/checkpoint/protection.ts'
      const patches = changes.map(([right, wrong]) => ({ file, right, wrong }))
      const { ProtectionCore: Core } = (await importPatched(file, patches)) as typeof core
      const simulation = { name, simulate: (seed: number) => protection.simulate(seed, Core) }
      const run = runSeeds(simulation, { packageName: 'endophyte', seeds: SEEDS_TO_FIND })
      await expect(run).rejects.toMatchObject({ code: 'ERR_SIMULATION_FAILED' })
    })
  }
})
