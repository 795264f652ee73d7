import { expect, it } from 'vitest'
import { describeManagers } from '../../../src/component/machines/describe.ts'

it('names each holder of a lease, and calls no manager idle whose lease was not read', () => {
  expect(describeManagers({ network: 'a', update: ['b', 'c'], settings: [] })).toBe(
    'network on a; update on b and c; configuration idle; security, monitoring on each node',
  )
  expect(describeManagers({ network: 'a' })).toContain('update unknown; configuration unknown')
})
