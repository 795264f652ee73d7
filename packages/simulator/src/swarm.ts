import type { Random } from '@mycelium/interface'
import type { Coverage } from './coverage.ts'

/**
 * Chooses the features, usually faults, that this seed enables, each with probability 1/2. If every
 * seed had all of them, they would mask each other (Groce et al., "Swarm Testing", 2012). Each
 * choice is counted as `swarm: <name>`.
 */
export function chooseSwarm<Name extends string>(
  { random, coverage }: { readonly random: Random; readonly coverage: Coverage },
  names: readonly Name[],
): ReadonlySet<Name> {
  const chosen = new Set<Name>()
  for (const name of names) {
    // Each name has its own random stream, so adding a name does not affect the others.
    if (random.fork(`swarm ${name}`).below(2) === 0) continue
    chosen.add(name)
    coverage.hit(`swarm: ${name}`)
  }
  return chosen
}
