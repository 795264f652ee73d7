import { expect, it } from 'vitest'
import type { ComposeModel } from '../../../src/core/model/project-source.ts'
import {
  bridgeMove,
  type EngineNetwork,
  engineSubnets,
  planSubnets,
  subnetWarnings,
} from '../../../src/core/apply/subnets.ts'

const BRIDGE = { id: '0', name: 'bridge', subnets: ['172.17.0.0/16'], isOwn: false }
const own = (name: string, subnet: string): EngineNetwork => ({
  id: name,
  name,
  subnets: [subnet],
  isOwn: true,
})

/** Builds a model from the subnets of each network. */
function modelOf(networks: Readonly<Record<string, readonly string[]>>): ComposeModel {
  const entries = Object.entries(networks).map(([name, subnets]) => {
    const ipam = { config: subnets.map((subnet) => ({ subnet })) }
    return [name, { name, ...(subnets.length > 0 && { ipam }) }] as const
  })
  return { services: {}, networks: Object.fromEntries(entries) }
}

it("new networks get Docker's own subnets, except reserved ones and those of the file", () => {
  const model = modelOf({ a: [], b: ['172.20.5.0/24'], c: ['fd00::/64'] })
  expect(planSubnets(model, [BRIDGE], ['172.18.0.0/24'])).toEqual({
    model: modelOf({
      a: ['172.19.0.0/16'],
      b: ['172.20.5.0/24'],
      c: ['172.21.0.0/16', 'fd00::/64'],
    }),
    misplaced: [],
  })
})

it('a subnet remains if a VPN routes all private ranges', () => {
  const reserved = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16']
  expect(planSubnets(modelOf({ a: [] }), [], reserved).model).toEqual(
    modelOf({ a: ['198.19.0.0/20'] }),
  )
})

it('a network keeps its subnet until that is reserved or the file names another', () => {
  const existing = [own('a', '172.25.0.0/16'), own('b', '10.5.0.0/24'), own('old', '172.18.0.0/16')]
  const misplaced = (b: readonly string[], ...reserved: string[]): string[] =>
    planSubnets(modelOf({ a: [], b }), [BRIDGE, ...existing], reserved).misplaced.map(
      ({ id }) => id,
    )
  expect(planSubnets(modelOf({ a: [] }), existing, []).model).toEqual(
    modelOf({ a: ['172.25.0.0/16'] }),
  )
  expect(misplaced([], '192.168.1.0/24')).toEqual([])
  expect(misplaced([], '172.16.0.0/12')).toEqual(['a', 'old'])
  expect(misplaced(['10.5.0.1/24'], '10.5.0.0/16')).toEqual([])
  expect(misplaced([], '10.5.0.0/16')).toEqual(['b'])
  expect(misplaced(['172.25.1.0/24'])).toEqual(['a', 'b'])
})

it('names a subnet of the file that overlaps a reserved one', () => {
  const model = modelOf({ a: ['192.168.0.0/16', 'fd00::/64'], b: ['10.5.0.0/24'], c: [] })
  expect(subnetWarnings(model, ['10.5.1.0/24', '192.168.1.0/24'])).toEqual([
    expect.stringMatching(
      /192.168.0.0\/16 of the network a overlaps 192.168.1.0\/24.*networks.a.ipam/,
    ),
  ])
})

it('the default bridge moves only out of a reserved subnet, to a free one', () => {
  const [model, existing] = [modelOf({ b: ['172.19.0.0/24'] }), [BRIDGE, own('a', '172.18.0.0/16')]]
  expect(bridgeMove(model, existing, ['172.18.0.0/24'])).toBeUndefined()
  expect(bridgeMove(model, existing, ['172.17.3.0/24'])).toEqual({
    from: '172.17.0.0/16',
    to: '172.20.0.0/16',
  })
})

it("the engine's pools leave out the reserved subnets", () => {
  const reserved = ['172.16.0.0/12', '192.168.1.0/24']
  expect(engineSubnets('192.168.16.0/20', reserved)).toMatchObject({ bip: '192.168.16.1/20' })
  expect(engineSubnets('192.168.16.0/20', reserved)).toHaveProperty(['default-address-pools', 0], {
    base: '192.168.32.0/20',
    size: 20,
  })
})
