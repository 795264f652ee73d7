import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { NodeVersions } from '../../../src/core/supervisor/node-versions.ts'

it('counts nodes as new only if all are known to be, also while they are away', () => {
  const versions = new NodeVersions()
  const areNew = (known: Record<string, string>) =>
    versions.areNew(['a', 'b'] as NodeId[], {
      node: (node) => (known[node] === undefined ? undefined : { version: known[node] }),
    })
  expect(areNew({ a: '0.1.0' })).toBe(false)
  expect(areNew({ a: '0.1.0', b: '0.0.0' })).toBe(false)
  expect(areNew({ b: '0.1.0' })).toBe(true)
  expect(areNew({})).toBe(true)
  expect(areNew({ a: '0.0.0' })).toBe(false)
})
