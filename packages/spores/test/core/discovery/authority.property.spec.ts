import * as fc from 'fast-check'
import { it } from 'vitest'
import { PROPERTIES } from '../../../sim/authority/properties.ts'

for (const [rule, property] of Object.entries(PROPERTIES)) {
  it(rule, () => fc.assert(property, { numRuns: 300 }))
}
