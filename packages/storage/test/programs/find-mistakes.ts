/** Runs the simulation once with each known bug injected, and prints what it finds. */
import type { Simulation } from '@mycelium/simulator'
import { importPatched } from '@mycelium/test-support/patched-sources'
import { MISTAKES } from '../../sim/mistakes.ts'

const SEEDS = 200

for (const { name, file, right, wrong, firstSeed } of MISTAKES) {
  const patch = { file: `storage/src/core/${file}.ts`, right, wrong }
  const simulation = (await importPatched('storage/sim/storage.sim.ts', [patch])) as Simulation
  for (let seed = firstSeed; seed < firstSeed + SEEDS; seed++) {
    try {
      await simulation.simulate(seed)
    } catch (error) {
      console.log(`${name} => ${(error as Error).message} (seed ${seed})`)
      break
    }
  }
}
