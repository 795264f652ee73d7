/** Checks the properties of authority with the cases of one seed, for the known bugs. */
import assert from 'node:assert'
import { createWorld, type SimulationResult } from '@mycelium/simulator'
import fc from 'fast-check'
import { PROPERTIES } from './authority/properties.ts'

export const name = 'authority'

export function simulate(seed: number): SimulationResult {
  for (const [rule, property] of Object.entries(PROPERTIES)) {
    const { failed, counterexample } = fc.check(property, { seed, endOnFailure: true })
    assert.ok(!failed, `not true: ${rule}\n${JSON.stringify(counterexample)}`)
  }
  return createWorld({ seed }).result()
}
