import assert from 'node:assert'
import { createWorld, type SimulationResult } from '@mycelium/simulator'
import fc from 'fast-check'

/** Properties by the rule that each states. */
export type Properties = Readonly<Record<string, fc.IProperty<unknown>>>

/** Checks properties with the cases of one seed, so that they can serve as a simulation. */
export function checkProperties(properties: Properties, seed: number): SimulationResult {
  for (const [rule, property] of Object.entries(properties)) {
    const { failed, counterexample } = fc.check(property, { seed, endOnFailure: true })
    assert.ok(!failed, `not true: ${rule}\n${JSON.stringify(counterexample)}`)
  }
  return createWorld({ seed }).result()
}
