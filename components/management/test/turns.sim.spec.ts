import { runSeeds } from '@mycelium/simulator'
import { assertReached, shortOrLong } from '@mycelium/test-support/long-form'
import { expect, it } from 'vitest'
import * as turns from '../sim/turns.sim.ts'

const SEEDS = shortOrLong(100, 3_000)
/** Each planted mistake must be found within this many seeds. */
const SEEDS_TO_FIND = 1_000

it(`${SEEDS} seeds: no unaccepted loss, one machine at a time, and all work ends`, async () => {
  const { coverage } = await runSeeds(turns, { packageName: 'management', seeds: SEEDS })
  assertReached(coverage, [
    'a late request to reboot',
    'a manager died in a pass',
    'a step was outdated',
    'a turn was refused',
    'an accepted loss',
    'drained: drain',
    'drained: drain for good',
    'drained: reboot',
    'rebooted',
  ])
})

it.each(turns.MISTAKES)('finds the mistake: %s', async (name) => {
  const simulation = { name, simulate: (seed: number) => turns.simulate(seed, name) }
  const running = runSeeds(simulation, { packageName: 'management', seeds: SEEDS_TO_FIND })
  await expect(running).rejects.toMatchObject({
    cause: { message: expect.stringMatching(/which loses|are worked on|nobody wants/) as string },
  })
})
