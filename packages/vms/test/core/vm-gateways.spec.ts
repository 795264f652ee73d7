import type { NodeId } from '@mycelium/interface'
import { describe, expect, it } from 'vitest'
import {
  carriesBetween,
  conflictOf,
  routersToStandInFor,
  type UsedByVms,
} from '../../src/core/vm-gateways.ts'
import { gateway } from './gateway-offer.ts'

const one = gateway('one', '10.79.0.1/24')
const twin = gateway('twin', '10.79.0.3/24')
const other = gateway('other', '192.168.9.1/24')

describe('the address to which VMs send what is for the world', () => {
  const routers = new Set(['10.79.0.1', '10.79.0.3'])

  it('is taken over by the first gateway that is left in its network', () => {
    const third = gateway('uno', '10.79.0.5/24')
    expect(routersToStandInFor(twin, routers, [twin, third, other])).toEqual(['10.79.0.1'])
    expect(routersToStandInFor(third, routers, [twin, third, other])).toEqual([])
    expect(routersToStandInFor(third, routers, [third])).toEqual(['10.79.0.1', '10.79.0.3'])
  })

  it('is left to its own gateway where that is there, and by one that nobody knows yet', () => {
    expect(routersToStandInFor(one, routers, [one, twin])).toEqual([])
    expect(routersToStandInFor(twin, routers, [one, twin])).toEqual([])
    expect(routersToStandInFor(twin, routers, [])).toEqual([])
  })
})

describe('a gateway leads to no VMs', () => {
  const second = gateway('second', '10.79.0.1/24')
  const used = (addresses: readonly string[], gateways: readonly string[] = []): UsedByVms => {
    return { addresses: new Set(addresses), gateways: new Set(gateways as NodeId[]) }
  }

  it('if one of them has its address', () => {
    expect(conflictOf(one, [one, twin], used(['10.79.0.2']))).toBeUndefined()
    expect(conflictOf(one, [one, twin], used(['10.79.0.1']))).toMatch(/^a VM has .*10\.79\.0\.1/)
  })

  it('if another that comes first has it', () => {
    expect(conflictOf(one, [one, second], used([]))).toBeUndefined()
    expect(conflictOf(second, [one, second], used([]))).toMatch(
      /^the gateway one has the address 10\.79\.0\.1/,
    )
  })

  it('if another that leads to some already has it, whoever comes first', () => {
    expect(conflictOf(second, [one, second], used([], ['second']))).toBeUndefined()
    expect(conflictOf(one, [one, second], used([], ['second']))).toMatch(/^the gateway second has/)
  })
})

it('frames between two VMs go over one gateway that both have, and that is there', () => {
  const [a, b, c] = ['a', 'b', 'c'] as NodeId[] as [NodeId, NodeId, NodeId]
  const who = (reached: readonly NodeId[]): readonly NodeId[] =>
    [a, b, c].filter((self) =>
      carriesBetween(
        self,
        [
          [c, b, a],
          [b, c],
        ],
        new Set(reached),
      ),
    )
  expect(who([a, b, c])).toEqual([b])
  expect(who([a, c])).toEqual([c])
  expect(who([a])).toEqual([])
})
