/** Runs the simulation of spliced connections, and checks that it finds known bugs. */
import { runSeeds } from '@mycelium/simulator'
import { assertReached, shortOrLong } from '@mycelium/test-support/long-form'
import { importPatched } from '@mycelium/test-support/patched-sources'
import { expect, test } from 'vitest'
import * as splice from '../sim/splice.sim.ts'

const SEEDS = shortOrLong(5, 200)

/** Each bug has a name, a file of the core, the right text and the wrong one. */
const BUGS = [
  ['only the holder learns', 'splice', '!isUnicast(client.address)', '!isHeld'],
  ['a returned gateway gets no table', 'splice', 'this.#merge(one, askedAt)', 'continue'],
  ['unknown connections are reset at once', 'splice', 'PATIENCE_MS = 20_000', 'PATIENCE_MS = 0'],
  [
    'acknowledged bytes are not repeated',
    'splice',
    '...this.#handshakes.repeat(splice, now), ',
    '',
  ],
  ['SACK blocks are not shifted', 'splice-routes', 'of sackEdgesOf(segment)', 'of []'],
  ['windows are not scaled', 'splice-routes', 'Math.min(scaled,', 'Math.min(window,'],
  ['half a ClientHello gets no ACK', 'splice-handshakes', 'isRepeated || flags & PUSH', 'false'],
  ['corrupt bytes get a new checksum', 'splice-handshakes', '!isIntact(segment)', 'false'],
  ['an earlier connection stays', 'splice-handshakes', 'return [reset, ', 'return ['],
  ["a guest replaces another's entry", 'splice-table', 'one.guest === guest', 'true'],
  ['odd offsets are summed as even ones', 'tcp-segment', '? 1 : 256', '? 1 : 1'],
] as const

test(`spliced connections outlive their gateways, over ${SEEDS} fault seeds`, async () => {
  const { coverage } = await runSeeds(splice, { packageName: 'gateway', seeds: SEEDS })
  assertReached(coverage, ['finished', 'taken over', 'an earlier connection was reset'])
})

test.each(BUGS.slice(0, shortOrLong(2, Infinity)))(
  'the simulation finds: %s',
  async (_, file, right, wrong) => {
    const patch = { file: `gateway/src/core/${file}.ts`, right, wrong }
    const patched = (await importPatched('gateway/sim/splice.sim.ts', [patch])) as typeof splice
    const run = runSeeds(patched, { packageName: 'gateway', seeds: 200 })
    await expect(run).rejects.toMatchObject({ code: 'ERR_SIMULATION_FAILED' })
  },
)
