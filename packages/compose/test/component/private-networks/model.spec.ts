import { expect, it } from 'vitest'
import {
  checkPools,
  joinRequestsOf,
  withPrivateNetworks,
} from '../../../src/component/private-networks/model.ts'
import { adoptProxyNetworks } from '../../../src/core/model/networks.ts'
import { planSubnets } from '../../../src/core/apply/subnets.ts'

const modelOf = (scale: number, name = 'data') => ({
  services: {
    db: { container_name: 'pg', networks: { shared: { aliases: ['sql'] } } },
    worker: { scale, networks: { shared: null } },
  },
  networks: { shared: { name, external: true } },
})
const DB = { service: 'db', aliases: ['pg', 'sql'] }
const DATA = { name: 'data', vlan: 2, pool: 240, services: [{ ...DB, host: 2 }] }

it('gives single containers a fixed address, and up to seven replicas the pool', () => {
  expect(joinRequestsOf(modelOf(7))).toMatchObject([{ name: 'data', services: [DB] }])
  expect(withPrivateNetworks(modelOf(7), [DATA]).services).toMatchObject({
    db: { networks: { shared: {}, 'vlan-2-240': { ipv4_address: '10.199.2.2' } } },
    worker: { networks: { 'vlan-2-240': null } },
  })
  expect([7, 8].map((scale) => checkPools(modelOf(scale), [DATA]).lacks.length)).toEqual([0, 1])
})

it("leaves no trace in a proxy's network that is not shared, so nothing is replaced", () => {
  const read = adoptProxyNetworks(modelOf(1, 'proxy'), () => ({ warn() {}, refuse() {} }))
  expect(joinRequestsOf(read)).toMatchObject([{ name: 'proxy', isOptional: true }])
  expect(JSON.stringify(withPrivateNetworks(read, []))).toBe(
    JSON.stringify({ ...modelOf(1), networks: { shared: { name: 'proxy' } } }),
  )
})

it("has the engine's network replaced if the project has another pool now", () => {
  const existing = [{ id: '', name: 'vlan-2-240', subnets: ['10.199.2.0/24'], isOwn: true }]
  const misplacedWith = (pool: number) =>
    planSubnets(withPrivateNetworks(modelOf(2), [{ ...DATA, pool }]), existing, []).misplaced
  expect([240, 232].map(misplacedWith)).toEqual([[], existing])
})
