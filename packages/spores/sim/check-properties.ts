import assert from 'node:assert'
import { createWorld, type SimulationResult } from '@mycelium/simulator'
import * as fc from 'fast-check'

/** Properties by the rule that each states. */
export type Properties = Readonly<Record<string, fc.Property<unknown>>>

/** Checks properties with the cases of one seed, so that they can serve as a simulation. */
export async function checkProperties(
  properties: Properties,
  seed: number,
): Promise<SimulationResult> {
  for (const [rule, property] of Object.entries(properties)) {
    await fc.assert(property, { seed, endOnFailure: true }).catch(({ message }: Error) => {
      assert.fail(`not true: ${rule}\n${message}`)
    })
  }
  return createWorld({ seed }).result()
}
