/**
 * The simulation of `primary.sim.ts` with the extensions of a store. Clients also increment
 * counters and write keys with a TTL, and each replica wants another quota.
 *
 * The further invariants: a counter is the sum of its increments, each taken once, and no key
 * expires early. After the faults every key with a TTL must expire, and the quota is the leader's.
 */
import type { SimulationResult } from '@mycelium/simulator'
import { simulateGroup } from './primary.sim.ts'

export const name = 'store'

export function simulate(seed: number): SimulationResult {
  return simulateGroup(seed, { hasExtensions: true })
}
