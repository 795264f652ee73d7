/** Derives what a gateway answers and switches from the records of VMs and networks. */
import type { Resolver } from '@mycelium/lan/core'
import { addressIn, hostsOf, namesSeenBy, type PrivateNetwork } from './networks.ts'

/** The most addresses in one response, so that it fits into the 512 bytes of plain DNS. */
const ADDRESSES_MAX = 8

/** A VM that has an address and is not isolated. */
export interface Guest {
  readonly name: string
  readonly address: string
  readonly mac: string
  /** It is absent for `default`. */
  readonly namespace?: string | undefined
  readonly belongsTo?: string | undefined
}

export interface Directory {
  readonly resolve: Resolver
  /** The networks as the gateway's switch takes them. */
  readonly vlans: readonly {
    readonly id: number
    readonly members: readonly { vm: string; mac: string; addresses: string[] }[]
  }[]
}

/**
 * @param zone - the zone of the guests' names, such as `garden.internal`
 * @param stored - the networks of all namespaces
 */
export function directoryOf(
  zone: string,
  guests: readonly Guest[],
  stored: readonly PrivateNetwork[],
): Directory {
  const byName = new Map(guests.map((guest) => [guest.name, guest]))
  const networks = stored.map((network) => ({
    ...network,
    members: network.members.flatMap((member) => {
      const guest = byName.get(member.project)
      return guest?.belongsTo === member.owner ? { ...member, mac: guest.mac } : []
    }),
  }))
  const askers = new Map(
    guests.map(({ address, name, namespace }) => {
      const names = Map.groupBy(namesSeenBy(networks, name), (one) => one.name)
      return [address, { namespace, names }]
    }),
  )
  const resolve: Resolver = ({ asker, name }) => {
    const { namespace, names } = askers.get(asker) ?? {}
    if (`.${name}`.endsWith(`.${zone}`)) {
      const guest = byName.get(name.slice(0, -zone.length - 1))
      const isShown = namespace === undefined || namespace === guest?.namespace
      return guest && isShown ? [guest.address] : []
    }
    // During a move between networks, a name may lead to two projects. They are never mixed.
    const found = names?.get(name)?.filter(({ project }, _, [first]) => project === first?.project)
    return found && [...new Set(found.map(({ address }) => address))].slice(0, ADDRESSES_MAX)
  }
  const vlans = networks.map(({ vlan, members }) => ({
    id: vlan,
    members: members.map((member) => {
      const addresses = hostsOf(member).map((host) => addressIn(vlan, host))
      return { vm: member.project, mac: member.mac, addresses }
    }),
  }))
  return { resolve, vlans }
}
