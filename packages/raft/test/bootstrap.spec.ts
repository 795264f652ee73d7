import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { createBootstrap, type Founder, MEMBERS_MAX } from '../src/index.ts'

const founders = (count: number): Founder[] =>
  Array.from({ length: count }, (_, at) => ({ node: `n${at}` as NodeId, diskId: `d${at}` }))

it('founders get the same bootstrap state in whatever order they are listed', () => {
  const bootstrap = createBootstrap(founders(2))
  expect(bootstrap.membership.voters).toEqual(['n0/d0', 'n1/d1'])
  expect(createBootstrap(founders(2).reverse())).toEqual(bootstrap)
})

it('refuses no founders, too many founders, and a node with two disks', () => {
  expect(createBootstrap(founders(MEMBERS_MAX)).membership.voters).toHaveLength(MEMBERS_MAX)
  for (const count of [0, MEMBERS_MAX + 1]) {
    expect(() => createBootstrap(founders(count))).toThrow(`1 to ${MEMBERS_MAX}, got ${count}`)
  }
  const again = { node: 'n0' as NodeId, diskId: 'other' }
  expect(() => createBootstrap([...founders(2), again])).toThrow('n0 twice')
})
