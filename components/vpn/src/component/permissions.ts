/** Derives what each device may reach from the grants of its person. */
import { hasRole, parseGrants } from '@mycelium/access'
import type { Person } from '@mycelium/access/component'
import { DEFAULT_NAMESPACE } from '@mycelium/component/core'
import type { TunnelTarget } from '@mycelium/gateway'
import type { Resolver } from '@mycelium/lan/core'
import type { ServedGuest } from '@mycelium/vms'

export type Target = TunnelTarget & Pick<ServedGuest, 'names'>

export function devicesOf(people: readonly Person[]) {
  return people.flatMap(({ name, devices = [] }) =>
    devices.map((one) => ({ ...one, person: name })),
  )
}

/** Returns each guest with the devices that may reach it. A role on the network opens none. */
export function targetsOf(people: readonly Person[], guests: readonly ServedGuest[]): Target[] {
  const owners = people.map((person) => ({ ...person, roles: parseGrants(person.grants) }))
  return guests.map(({ definition, ports, ...guest }) => {
    const { namespace = DEFAULT_NAMESPACE, isIsolated } = definition
    const users = owners.filter(({ roles }) => !isIsolated && hasRole(roles, namespace, 'use'))
    const clients = devicesOf(users).map(({ address }) => address)
    return { ...guest, ports: ports.filter(({ isLocal }) => !isLocal), clients }
  })
}

/** Narrows a gateway's resolver: for a device, only the guests that it may reach have names. */
export function resolverFor(targets: readonly Target[], resolve: Resolver): Resolver {
  return (query) => {
    const open = targets.filter(({ clients }) => clients.includes(query.asker))
    // A `.local` name would otherwise lead to the LAN.
    const named = open.find(({ names }) => names.includes(query.name))
    if (named) return [named.address]
    return resolve(query)?.filter((found) => open.some(({ address }) => address === found))
  }
}
