/**
 * Puts known bugs into the sources, one at a time, and counts the seeds until the
 * simulation finds it: `node --conditions=@mycelium/source find-bug.ts [--seeds N] [WORDS ...]`.
 * Exit code 1: one was not found.
 */
import { AssertionError } from 'node:assert'
import { parseArgs } from 'node:util'
import type { Simulation } from '@mycelium/simulator'
import { importPatched } from '@mycelium/test-support/patched-sources'
import { AUTHORITY_BUGS } from './authority/known-bugs.ts'
import { DISCOVERY_BUGS } from './discovery/known-bugs.ts'
import { GOSSIP_BUGS } from './gossip/known-bugs.ts'
import { KNOWN_BUGS, type KnownBug } from './known-bugs.ts'
import { LIST_BUGS } from './lists/known-bugs.ts'
import { PAIR_BUGS } from './pair/known-bugs.ts'
import { SEED_BUGS } from './seeds/known-bugs.ts'
import { SERVICE_BUGS } from './services/known-bugs.ts'

export interface Found {
  readonly bug: KnownBug
  /** The first seed that found the bug, or `undefined` if none did. */
  readonly seed: number | undefined
  readonly words: string
}

/** Returns the path of a bug's simulation, relative to `packages/`. */
function pathOf({ simulation = 'primary' }: KnownBug): string {
  const [first, second] = simulation.split('/')
  return second === undefined ? `spores/sim/${first}.sim.ts` : `${first}/sim/${second}.sim.ts`
}

/** Runs seeds until one finds `bug`. */
export async function findBug(
  bug: KnownBug,
  { firstSeed = 1, seeds }: { readonly firstSeed?: number; readonly seeds: number },
): Promise<Found> {
  const patches = [bug, ...(bug.also ? [{ file: bug.file, ...bug.also }] : [])]
  const { simulate } = (await importPatched(pathOf(bug), patches)) as Simulation
  for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
    try {
      await simulate(seed)
    } catch (error) {
      const isFound = error instanceof AssertionError || error instanceof RangeError
      // Any other error means that the patch itself is broken.
      if (!isFound) throw error
      return { bug, seed, words: error.message.split('\n')[0] ?? '' }
    }
  }
  return { bug, seed: undefined, words: '' }
}

if (import.meta.main) {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { seeds: { type: 'string', default: '120' } },
  })
  const lists = [KNOWN_BUGS, PAIR_BUGS, GOSSIP_BUGS, SEED_BUGS, AUTHORITY_BUGS, SERVICE_BUGS]
  for (const bug of [...lists.flat(), ...DISCOVERY_BUGS, ...LIST_BUGS]) {
    if (positionals.length > 0 && !positionals.some((words) => bug.name.includes(words))) continue
    const { seed, words } = await findBug(bug, { seeds: Number(values.seeds) })
    console.log(`${bug.name}: ${seed === undefined ? 'NOT FOUND' : `seed ${seed}: ${words}`}`)
    if (seed === undefined) process.exitCode = 1
  }
}
