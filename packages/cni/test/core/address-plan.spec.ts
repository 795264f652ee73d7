import type { NodeId } from '@mycelium/interface'
import { formatIpv4, parseIpv4Lenient } from '@mycelium/interface/ipv4'
import { expect, it } from 'vitest'
import { AddressPlan } from '../../src/core/address-plan.ts'
import { parseRange } from '../../src/core/ipv4.ts'

function planOf(
  ...machines: [node: string, podRange: string, ...addresses: string[]][]
): AddressPlan {
  const all = machines.map(([node, podRange, ...addresses]) => ({
    node: node as NodeId,
    podRange,
    addresses,
  }))
  return new AddressPlan('ann' as NodeId, parseRange('10.42.0.0/16')!, all)
}

it('an address belongs to at most one machine', () => {
  const plan = planOf(
    ['cat', '10.42.2.0/23', '192.168.0.2', '10.42.0.9', '127.0.0.1', 'fd00::1'],
    ['ann', '10.42.0.0/24', '192.168.0.2', '192.0.2.1'],
    ['bob', '10.42.1.0/24', '192.0.2.2', '192.0.2.2'],
  )
  const owners = {
    '10.42.0.9': 'ann',
    '10.42.1.0': 'bob',
    '10.42.3.255': 'cat',
    '10.42.4.0': undefined,
    '192.0.2.1': 'ann',
    '192.0.2.2': 'bob',
    '192.168.0.2': undefined,
    '127.0.0.1': undefined,
  }
  for (const [address, owner] of Object.entries(owners))
    expect(plan.ownerOf(parseIpv4Lenient(address)!), address).toBe(owner)
  expect([plan.peers, plan.peerAddresses.map(formatIpv4)]).toEqual([['bob', 'cat'], ['192.0.2.2']])
})

it('a machine with an invalid pod range is skipped and reported', () => {
  const plan = planOf(
    ['bob', '10.42.0.128/25'],
    ['ann', '10.42.0.0/24'],
    ['ann', '10.42.9.0/24'],
    ['cat', '10.0.0.0/8'],
    ['dan', 'fd00::/64'],
    ['eve', '10.42.5.0/31'],
  )
  expect(plan.peers).toEqual([])
  expect(plan.faults).toEqual([
    'the pod range 10.42.9.0/24 of ann is its second range',
    'the pod range 10.42.0.128/25 of bob overlaps that of ann',
    'the pod range 10.0.0.0/8 of cat is not within 10.42.0.0/16',
    'the pod range fd00::/64 of dan is not an IPv4 range',
    'the pod range 10.42.5.0/31 of eve has no room for a pod',
  ])
})

it("only a hub forwards packets or sends with another machine's source address", () => {
  const machines = ['ann', 'bob', 'hub', 'top'].map((node, index) => {
    return { node: node as NodeId, podRange: `10.42.${index}.0/24`, isHub: index > 1 }
  })
  const addressOf = (name: string): number =>
    parseIpv4Lenient(`10.42.${machines.findIndex(({ node }) => node === name) & 255}.2`)!
  const nextOf = (line: string) => {
    const [self = '', from = '', source = '', target = ''] = line.split(/\W+/)
    const plan = new AddressPlan(self as NodeId, parseRange('10.42.0.0/16')!, machines)
    return plan.nextOf(from as NodeId, addressOf(source), addressOf(target))
  }
  // Each key is `receiver, sending peer: source, destination`, and its value the next hop.
  const ways = {
    'ann, bob: bob, ann': 'ann',
    'hub, bob: bob, ann': 'ann',
    'ann, hub: bob, ann': 'ann',
    'hub, top: bob, ann': 'ann',
    'ann, top: hub, bob': undefined,
    'ann, bob: hub, ann': undefined,
    'ann, bob: bob, hub': undefined,
    'ann, hub: ann, ann': undefined,
    'ann, hub: nobody, ann': undefined,
    'hub, bob: top, ann': undefined,
    'hub, bob: bob, bob': undefined,
  }
  expect(Object.fromEntries(Object.keys(ways).map((way) => [way, nextOf(way)]))).toEqual(ways)
})
