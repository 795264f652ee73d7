import { advisedOf } from '@mycelium/interface/errors'
import { expect, it } from 'vitest'
import type { ComposeModel } from '../../../src/core/model/project-source.ts'
import { moveToLanCard } from '../../../src/core/read/lan-networks.ts'

function move(model: ComposeModel) {
  const said: string[] = []
  const moved = moveToLanCard(model, (path) => ({
    warn: (message) => void said.push(`${path.join('.')} warning: ${advisedOf(message).message}`),
    refuse: (message) => void said.push(`${path.join('.')} refusal: ${advisedOf(message).message}`),
  }))
  return { moved, said }
}

const ipam = { config: [{ subnet: 'fd00::/64' }, { subnet: '192.168.1.0/24' }] }
const lan = { driver: 'macvlan', driver_opts: { parent: 'enp3s0' }, ipam }
const ports = [{ target: 53 }]

it('makes macvlan ipvlan on the card, says so, and removes what that cannot have', () => {
  const fixed = { ipv4_address: '192.168.1.53' }
  const { moved, said } = move({
    services: {
      only: { ports, networks: { lan: { ...fixed, mac_address: '02:00:00:00:00:01' } } },
      both: { ports, dns: ['9.9.9.9'], networks: { lan: null, default: null } },
      other: { ports },
    },
    networks: { lan },
  })
  expect(moved).toEqual({
    services: {
      only: { ports: [], dns: ['192.168.1.1'], networks: { lan: fixed } },
      both: { ports, dns: ['9.9.9.9'], networks: { lan: {}, default: null } },
      other: { ports },
    },
    networks: { lan: { driver: 'ipvlan', driver_opts: { parent: 'eth1' }, ipam } },
  })
  expect(said).toEqual([
    expect.stringMatching(/^networks.lan.driver warning: .* becomes ipvlan .* --lan-device /),
    expect.stringMatching(/^services.only.mac_address warning/),
    expect.stringMatching(/^services.only.ports warning/),
    expect.stringMatching(/^services.both.ports warning: .* do not answer the LAN/),
  ])
})

it('refuses a second such network, and one without a subnet', () => {
  const { said } = move({ services: {}, networks: { one: { driver: 'ipvlan' }, lan } })
  expect(said).toEqual([
    expect.stringMatching(/^networks.lan.driver refusal: the guest has one card/),
    expect.stringMatching(/^networks.one.driver refusal: .* has no subnet/),
  ])
})
