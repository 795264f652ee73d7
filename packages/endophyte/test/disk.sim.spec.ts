/** Runs the simulation of a disk through power cuts, and checks that it finds known bugs. */
import { runSeeds } from '@mycelium/simulator'
import { shortOrLong } from '@mycelium/test-support/long-form'
import { importPatched } from '@mycelium/test-support/patched-sources'
import { describe, expect, test } from 'vitest'
import * as disk from '../sim/disk.sim.ts'
import { DISK_BUGS } from './disk-bugs.ts'

const SEEDS = shortOrLong(40, 2_000)
/** The search for a bug stops at the first seed that finds it. */
const SEEDS_TO_FIND = 3_000

/** The rare events that the seeds must cover. */
const RARE = [
  'a flush races with a pause',
  'a snapshot is on both hosts',
  'a write to the image is lost',
  'an entry of the journal is torn',
  'an older version would refuse the disk',
  'clean stop',
  'flush',
  'no flush',
  'power cut',
  'shutdown',
  'takeover',
  'the standby is behind',
]

test(`a power cut leaves one checkpoint with every flush: ${SEEDS} fault seeds`, async () => {
  const { coverage } = await runSeeds(disk, { packageName: 'endophyte', seeds: SEEDS })
  for (const event of RARE) expect(coverage[event] ?? 0, event).toBeGreaterThan(0)
})

describe('the simulation detects the injected bug', () => {
  for (const bug of DISK_BUGS) {
    test(bug.name, async () => {
      const { simulate } = (await importPatched('endophyte/sim/disk.sim.ts', [bug])) as typeof disk
      const breaks = (seed: number): Promise<boolean> =>
        simulate(seed).then(
          () => false,
          (error: Error) => bug.breaks.test(error.message),
        )
      let { seed } = bug
      while (seed < SEEDS_TO_FIND && !(await breaks(seed))) seed++
      expect(seed).toBeLessThan(SEEDS_TO_FIND)
      await disk.simulate(seed) // The same seed passes without the bug.
    })
  }
})
