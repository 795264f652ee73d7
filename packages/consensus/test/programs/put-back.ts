/** Runs the named simulation once with each known bug injected, and prints what it finds. */
import type { Simulation } from '@mycelium/simulator'
import { importPatched } from '@mycelium/test-support/patched-sources'
import { MISTAKES as DECISIONS } from '../../sim/decisions/mistakes.ts'
import { MISTAKES as FOUNDING } from '../../sim/founding/mistakes.ts'
import { MISTAKES as RESULTS } from '../../sim/results/mistakes.ts'

const SEEDS_MAX = 400
const simulation = process.argv[2]
const [mistakes, folder] =
  simulation === 'results'
    ? [RESULTS, 'src/core/results']
    : [simulation === 'founding' ? FOUNDING : DECISIONS, 'src']
const entry = `consensus/sim/${simulation}.sim.ts`

for (const { name, file, right, wrong, firstSeed = 1 } of mistakes) {
  const patch = { file: `consensus/${folder}/${file}.ts`, right, wrong }
  const { simulate } = (await importPatched(entry, [patch])) as Simulation
  let found = 'not found'
  let seed = firstSeed
  try {
    for (; seed < firstSeed + SEEDS_MAX; seed++) await simulate(seed)
  } catch (error) {
    found = `${(error as Error).message.replace(/\n.*/s, '')} (seed ${seed})`
  }
  process.stdout.write(`${name}: ${found}\n`)
}
