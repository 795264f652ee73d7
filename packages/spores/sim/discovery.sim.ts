/** Checks the properties of discovery with the cases of one seed, for the known bugs. */
import type { SimulationResult } from '@mycelium/simulator'
import { checkProperties } from './check-properties.ts'
import { PROPERTIES } from './discovery/properties.ts'

export const name = 'discovery'

export function simulate(seed: number): Promise<SimulationResult> {
  return checkProperties(PROPERTIES, seed)
}
