/** Moves a file's `macvlan` or `ipvlan` network to the guest's card on the LAN. */
import { advise } from '@mycelium/interface/errors'
import { formatIpv4, parseIpv4Lenient } from '@mycelium/interface/ipv4'
import { LAN_CARD } from '../model/lan-device.ts'
import type { ComposeModel, ComposeResource, ComposeService } from '../model/project-source.ts'
import { isIpv4Subnet } from '../apply/subnets.ts'
import { mapValues } from '../model/move-paths.ts'
import { joinedBy } from '../model/networks.ts'
import { type RemarksAt, valueAt } from '../model/outline.ts'

export const LAN_DRIVERS: readonly unknown[] = ['macvlan', 'ipvlan']

/** Only the card's own MAC address passes its gateway, and `ipvlan` gives that to all. */
export function moveToLanCard(model: ComposeModel, at: RemarksAt): ComposeModel {
  const [first, ...others] = Object.entries(model.networks ?? {}).filter(
    ([, { driver, external }]) => !external && LAN_DRIVERS.includes(driver),
  )
  if (first === undefined) return model
  const [key, network] = first
  for (const [other] of others) {
    at(['networks', other, 'driver']).refuse(
      advise(`the guest has one card on the LAN, which the network ${key} takes`, 'use only that'),
    )
  }
  const remarks = at(['networks', key, 'driver'])
  const router = routerOf(network)
  if (router === undefined) {
    remarks.refuse(
      advise(`the network ${key} has no subnet`, 'give that of the LAN in ipam.config'),
    )
    return model
  }
  remarks.warn(
    `the network ${key} becomes ipvlan on the card that --lan-device gives the guest. Its ` +
      `services keep their addresses, share that card's MAC address, and ask ${router} for ` +
      'names unless they have dns',
  )
  const onCard = { ...network, driver: 'ipvlan', driver_opts: { parent: LAN_CARD } }
  const services = mapValues(model.services, (service, name) => {
    const within: RemarksAt = (path) => at(['services', name, ...path])
    return key in joinedBy(service) ? onLan(service, { key, router }, within) : service
  })
  return { ...model, services, networks: { ...model.networks, [key]: onCard } }
}

/** Without a `gateway`, the engine takes the first address of the subnet. */
function routerOf(network: ComposeResource): string | undefined {
  const config = (valueAt(network, 'ipam.config') ?? []) as Record<string, string | undefined>[]
  const { subnet, gateway } = config.find((one) => isIpv4Subnet(one['subnet'] ?? '')) ?? {}
  if (subnet === undefined) return undefined
  return gateway ?? formatIpv4((parseIpv4Lenient(subnet.split('/')[0] ?? '') ?? 0) + 1)
}

/** The engine asks for names from the container's own network, which has no route to a gateway. */
function onLan(
  { mac_address: mac, ...service }: ComposeService,
  { key, router }: { readonly key: string; readonly router: string },
  at: RemarksAt,
): ComposeService {
  const joined = joinedBy(service)
  const { mac_address: own = mac, ...how } = (joined[key] ?? {}) as Record<string, unknown>
  if (own !== undefined) at(['mac_address']).warn('mac_address is left out, as ipvlan has only one')
  const isOnlyThere = Object.keys(joined).length === 1
  if (service.ports?.length) {
    at(['ports']).warn(
      isOnlyThere
        ? 'ports are left out, as the LAN reaches all of them at its own address'
        : advise('its published ports do not answer the LAN', 'use its own address there'),
    )
  }
  const networks = { ...joined, [key]: how }
  return { dns: [router], ...service, networks, ...(isOnlyThere && { ports: [] }) }
}
