/** Checks the properties of authority with the cases of one seed, for the known bugs. */
import type { SimulationResult } from '@mycelium/simulator'
import { PROPERTIES } from './authority/properties.ts'
import { checkProperties } from './check-properties.ts'

export const name = 'authority'

export function simulate(seed: number): Promise<SimulationResult> {
  return checkProperties(PROPERTIES, seed)
}
