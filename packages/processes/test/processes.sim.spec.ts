import { runSeeds, type Simulation } from '@mycelium/simulator'
import { assertReached, sampleOf, shortOrLong } from '@mycelium/test-support/long-form'
import { importPatched } from '@mycelium/test-support/patched-sources'
import { expect, it } from 'vitest'
import { KNOWN_BUGS } from '../sim/known-bugs.ts'
import * as processes from '../sim/processes.sim.ts'

it('connections and pipes deliver each byte once, whatever happens to the nodes', async () => {
  const seeds = shortOrLong(3, 60)
  const { coverage } = await runSeeds(processes, { packageName: 'processes', seeds })
  expect(coverage['a replica was replaced']).toBeGreaterThan(0)
  assertReached(coverage, [
    'a snapshot was loaded',
    'blackout',
    'outvoted by exit',
    'outvoted by output',
    'outvoted by state',
  ])
})

it.each(sampleOf(KNOWN_BUGS))('finds the bug: $name', async (bug) => {
  const { simulate } = (await importPatched('processes/sim/processes.sim.ts', [bug])) as Simulation
  await expect(simulate(bug.seed)).rejects.toThrow()
})
