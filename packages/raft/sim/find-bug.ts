/**
 * Patches known bugs into the sources, one at a time, and counts the seeds until the
 * simulation finds each. It exits with 1 if one is not found.
 *
 * Usage: `node --conditions=@mycelium/source find-bug.ts [--seeds N] [WORDS ...]`
 */
import { parseArgs } from 'node:util'
import type { Simulation } from '@mycelium/simulator'
import { importPatched } from '@mycelium/test-support/patched-sources'
import { KNOWN_BUGS, type KnownBug } from './known-bugs.ts'

export interface Found {
  readonly bug: KnownBug
  /** The first seed that found it, or `undefined` if none did. */
  readonly seed: number | undefined
  readonly words: string
}

/** Runs seeds until one finds `bug`. */
export async function findBug(
  bug: KnownBug,
  { firstSeed = 1, seeds }: { readonly firstSeed?: number; readonly seeds: number },
): Promise<Found> {
  const file = `raft/src/${bug.file}`
  const patches = [bug, ...(bug.also ? [bug.also] : [])].map((patch) => ({ ...patch, file }))
  const { simulate } = (await importPatched('raft/sim/raft.sim.ts', patches)) as Simulation
  for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
    try {
      await simulate(seed)
    } catch (error) {
      const words = error instanceof Error ? error.message : String(error)
      return { bug, seed, words: words.split('\n')[0] ?? '' }
    }
  }
  return { bug, seed: undefined, words: '' }
}

if (import.meta.main) {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { seeds: { type: 'string', default: '200' } },
  })
  for (const bug of KNOWN_BUGS) {
    if (positionals.length > 0 && !positionals.some((words) => bug.name.includes(words))) continue
    const { seed, words } = await findBug(bug, { seeds: Number(values.seeds) })
    console.log(`${bug.name}: ${seed === undefined ? 'NOT FOUND' : `seed ${seed}: ${words}`}`)
    if (seed === undefined) process.exitCode = 1
  }
}
