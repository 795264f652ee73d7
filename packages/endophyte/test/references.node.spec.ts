/** Runs the simulation of references between pages and blocks, and checks that it finds bugs. */
import { runSeeds } from '@mycelium/simulator'
import { assertReached, shortOrLong } from '@mycelium/test-support/long-form'
import { importPatched } from '@mycelium/test-support/patched-sources'
import { expect, test, vi } from 'vitest'
import * as references from '../sim/references.sim.ts'

const SEEDS = shortOrLong(5, 200)
/** The files are real, so a seed takes about half a second. */
vi.setConfig({ testTimeout: shortOrLong(2, 20) * 60_000 })
const PACKER = 'ram/src/packing/packer.ts'

/** Each bug has a name, a file, the right text and the wrong one. */
const BUGS = [
  [
    'a block that was written in the checkpoint is referred to',
    'endophyte/src/disk/disk-source.ts',
    'unwrittenReads(reads, writes)',
    'reads',
  ],
  [
    'a small chunk changes no page',
    PACKER,
    "type === 'chunk' ? isOpaque :",
    "type === 'chunk' ? isOpaque || message.length < 32_768 :",
  ],
  ['a standby that is not in sync gets references', PACKER, 'if (!this.#hasBase) return', ''],
  ['a compressed chunk changes no page', PACKER, "'offer' || isOpaque", "'offer'"],
  [
    'blocks are kept beyond their checkpoint',
    'ram/src/packing/unpacker.ts',
    'this.#blocks.clear()',
    'void 0',
  ],
  [
    'a standby that returns lacks the pages that were encoded ahead',
    'ram/src/page-source.ts',
    'unite(changed, ahead.changed)',
    '',
  ],
  [
    'a standby that keeps refusing is never dropped',
    'ram/src/core/primary.ts',
    '++standby.resyncs > RESYNC_MAX',
    'false',
  ],
] as const

test(`the standby has the guest's memory and disk, over ${SEEDS} seeds`, async () => {
  const { coverage } = await runSeeds(references, { packageName: 'endophyte', seeds: SEEDS })
  assertReached(coverage, ['a checkpoint was refused', 'pages were not sent'])
  expect(coverage['the standby was dropped']).toBeGreaterThan(0)
})

test.each(BUGS.slice(0, shortOrLong(2, Infinity)))(
  'the simulation finds: %s',
  async (_, file, right, wrong) => {
    const patched = (await importPatched('endophyte/sim/references.sim.ts', [
      { file, right, wrong },
    ])) as typeof references
    const run = runSeeds(patched, { packageName: 'endophyte', seeds: 200 })
    await expect(run).rejects.toMatchObject({ code: 'ERR_SIMULATION_FAILED' })
  },
)
