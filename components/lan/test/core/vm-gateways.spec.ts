import type { NodeId } from '@mycelium/interface'
import { describe, expect, it } from 'vitest'
import {
  carriesBetween,
  conflictOf,
  routersToProxy,
  type UsedByVms,
} from '../../src/core/vm-gateways.ts'
import { gateway } from './gateway-offer.ts'

const one = gateway('one', '10.79.0.1/24')
const twin = gateway('twin', '10.79.0.3/24')
const other = gateway('other', '192.168.9.1/24')

describe('the default router address of VMs', () => {
  const routers = new Set(['10.79.0.1', '10.79.0.3'])

  it('is taken over by the first remaining gateway in its network', () => {
    const third = gateway('uno', '10.79.0.5/24')
    expect(routersToProxy(twin, routers, [twin, third, other])).toEqual(['10.79.0.1'])
    expect(routersToProxy(third, routers, [twin, third, other])).toEqual([])
    expect(routersToProxy(third, routers, [third])).toEqual(['10.79.0.1', '10.79.0.3'])
  })

  it('is not taken over while its gateway is up, or by a gateway not yet registered', () => {
    expect(routersToProxy(one, routers, [one, twin])).toEqual([])
    expect(routersToProxy(twin, routers, [one, twin])).toEqual([])
    expect(routersToProxy(twin, routers, [])).toEqual([])
  })
})

describe('a gateway has an address conflict', () => {
  const second = gateway('second', '10.79.0.1/24')
  const used = (addresses: readonly string[], gateways: readonly string[] = []): UsedByVms => {
    return { addresses: new Set(addresses), gateways: new Set(gateways as NodeId[]) }
  }

  it('if a VM has its address', () => {
    expect(conflictOf(one, [one, twin], used(['10.79.0.2']))).toBeUndefined()
    expect(conflictOf(one, [one, twin], used(['10.79.0.1']))).toMatch(/^a VM has .*10\.79\.0\.1/)
  })

  it('if a gateway earlier in the order has its address', () => {
    expect(conflictOf(one, [one, second], used([]))).toBeUndefined()
    expect(conflictOf(second, [one, second], used([]))).toMatch(
      /^the gateway one has the address 10\.79\.0\.1/,
    )
  })

  it('if a gateway that already serves VMs has its address, whatever the order', () => {
    expect(conflictOf(second, [one, second], used([], ['second']))).toBeUndefined()
    expect(conflictOf(one, [one, second], used([], ['second']))).toMatch(/^the gateway second has/)
  })
})

it('frames between two VMs go through one reachable gateway that both share', () => {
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
