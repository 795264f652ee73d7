/** Runs the simulation of grants of memory, and checks that it finds known bugs. */
import { runSeeds } from '@mycelium/simulator'
import { assertReached, shortOrLong } from '@mycelium/test-support/long-form'
import { importPatched } from '@mycelium/test-support/patched-sources'
import { expect, test } from 'vitest'
import * as grants from '../sim/grants.sim.ts'

const SEEDS = shortOrLong(10, 500)

/** Each bug has the simulation's complaint, a file of the core, the right text and the wrong. */
const BUGS = [
  ['overfilled', 'memory/memory-ledger', 'shareMebibytes <= fits ?', 'true ?'],
  [
    'waits for its boot',
    'memory/memory-ledger',
    'claim?.heldMebibytes || kept',
    'claim?.heldMebibytes ?? 0',
  ],
  ['overfilled', 'memory/guest-grant', '[...required, ...joining].map', '[this.#init.self].map'],
  ['overfilled', 'memory/guest-grant', 'Math.max(asked, size,', 'Math.max(asked,'],
  ['overfilled', 'memory/guest-grant', ' || startedAt < this.#release.at', ''],
  ['overfilled', 'memory/guest-grant', '>= (this.#held || Infinity)', '>= 0'],
  [
    'overfilled|is paused',
    'memory/guest-grant',
    '(this.target ?? 0)) this.#release = undefined',
    'Infinity) return',
  ],
  ['overfilled', 'memory/memory-ledger', 'isUnknown || !isElastic', '!isElastic'],
  ['overfilled', 'memory/memory-ledger', ' || isStale(claim, entry.claim)', ''],
  ['overfilled', 'memory/memory-ledger', 'held <= Math.max(granted, fits)', 'true'],
  ['overfilled', 'memory/memory-ledger', '!claim.holders.includes(this.#self)', 'false'],
  [
    'waits for its boot',
    'memory/memory-ledger',
    '!entry.isWaiting || entry.granted >=',
    'true || 0 >=',
  ],
  [
    'overfilled',
    'memory/memory-ledger',
    'offerOf(leastOf(entry), this.#roomFor(entry))',
    'leastOf(entry)',
  ],
  [
    'overfilled',
    'memory/memory-ledger',
    'guest.isWaiting ?? entry.isWaiting',
    'guest.isWaiting ?? true',
  ],
  ['overfilled', 'memory/memory-ledger', 'if (entry.isSilent) entry.granted = 0', ''],
  ['overfilled', 'memory/memory-ledger', '(isColdBoot || !claim', '(!claim'],
  [
    'has lost its memory',
    'memory/guest-grant',
    'Math.max(this.#bootMebibytes, former)',
    'this.#bootMebibytes',
  ],
  [
    'never boots',
    'memory/guest-grant',
    'Math.min(this.#held, this.#release.mebibytes)',
    'this.#held',
  ],
  ['keep claiming', 'memory/guest-grant', 'this.#claimAt = Infinity', 'this.#claimAt = now'],
] as const

test(`grants never overfill a machine, over ${SEEDS} seeds`, async () => {
  const { coverage } = await runSeeds(grants, { packageName: 'vms', seeds: SEEDS })
  assertReached(coverage, [
    'a grant grew',
    'a grant shrank',
    'a takeover',
    'a cold guest lost its lease',
    'a boot got only its need',
    'a daemon restarted',
    'a machine ran short',
    'a container was killed',
  ])
})

test.each(BUGS.slice(0, shortOrLong(3, Infinity)))(
  'the simulation says "%s" of a bug in %s, at %s',
  async (words, file, right, wrong) => {
    const patch = { file: `vms/src/core/${file}.ts`, right, wrong }
    const patched = (await importPatched('vms/sim/grants.sim.ts', [patch])) as typeof grants
    await expect(runSeeds(patched, { packageName: 'vms', seeds: 500 })).rejects.toMatchObject({
      code: 'ERR_SIMULATION_FAILED',
      cause: { message: expect.stringMatching(words) as string },
    })
  },
)
