/** Runs the simulation of takeovers, and checks that it covers rare events and finds bugs. */
import { runSeeds } from '@mycelium/simulator'
import { shortOrLong } from '@mycelium/test-support/long-form'
import { expect, it } from 'vitest'
import * as takeover from '../sim/takeover.sim.ts'

const SEEDS = shortOrLong(20, 300)
/** Each known bug must be found within this many seeds. */
const SEEDS_TO_FIND = 100

it(`every answer continues the earlier ones, over ${SEEDS} fault seeds`, async () => {
  const { coverage } = await runSeeds(takeover, { packageName: 'ram', seeds: SEEDS })
  const rare = [
    'ERR_RAM_OUTCOME_UNKNOWN',
    'lease lost',
    'restarts',
    'seized from a dead primary',
    'seized from a live primary',
  ]
  for (const event of rare) expect(coverage[event] ?? 0, event).toBeGreaterThan(0)
  expect(coverage['answers']).toBeGreaterThan(SEEDS * 20)
})

it.each(['seizes-unconditionally', 'answers-before-recording'] as const)(
  'the simulation finds the bug %s',
  async (bug) => {
    const simulation = { name: bug, simulate: (seed: number) => takeover.simulate(seed, bug) }
    const running = runSeeds(simulation, { packageName: 'ram', seeds: SEEDS_TO_FIND })
    await expect(running).rejects.toThrow(/an answer shows|two answers differ/)
  },
)
