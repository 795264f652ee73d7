/** Adapts the networks of a file that was written for a host with other projects on it. */
import { advise } from '@mycelium/interface/errors'
import type { ComposeModel, ComposeService } from './project-source.ts'
import { mapValues } from './move-paths.ts'
import { type RemarksAt, valueAt } from './outline.ts'

type Joined = Readonly<Record<string, { readonly aliases?: readonly string[] } | null>>

/** Matches the usual names of the network that a reverse proxy shares with its applications. */
const PROXY_NETWORK =
  /proxy|traefik|caddy|nginx|ingress|dokploy|coolify|tipi_main|(?<![a-z])(?:web|npm|swag)(?![a-z])/i

/** Marks a network that the file has as `external`, and that the project can also have alone. */
export const WAS_EXTERNAL = 'x-was-external'

export const joinedBy = (service: ComposeService): Joined => (service['networks'] ?? {}) as Joined

function hasFixedAddress({ services }: ComposeModel, network: string): boolean {
  return Object.values(services).some((one) => valueAt(joinedBy(one)[network], 'ipv4_address'))
}

/** Refuses an external network that no private network can stand for. */
export function checkExternalNetwork(model: ComposeModel, key: string, at: RemarksAt): void {
  const name = String(model.networks?.[key]?.['name'])
  const remarks = at(['networks', key, 'external'])
  if (['bridge', 'host', 'none'].includes(name))
    remarks.refuse(advise(`the network ${name} is built into Docker`, `use network_mode: ${name}`))
  else if (hasFixedAddress(model, key)) {
    remarks.refuse(
      advise(
        `the network ${key} is shared with other projects, and assigns its addresses itself`,
        'remove ipv4_address, and connect by service name',
      ),
    )
  }
}

/** Makes an external network the project's own if it is only there for a reverse proxy. */
export function adoptProxyNetworks(model: ComposeModel, at: RemarksAt): ComposeModel {
  if (!model.networks) return model
  const services = Object.values(model.services)
  const networks = mapValues(model.networks, (network, key) => {
    const { external, ...own } = network
    const names = [key, String(network['name'])]
    const isForProxy =
      names.some((name) => PROXY_NETWORK.test(name)) ||
      services.some(({ labels }) => names.includes(labels?.['traefik.docker.network'] ?? ''))
    if (!external || !isForProxy || hasFixedAddress(model, key)) return network
    at(['networks', key, 'external']).warn(
      `the network ${key} is created in the guest, where no other project's proxy is on it, ` +
        `unless you share it: mycelium network create ${String(network['name'])}`,
    )
    return { ...own, [WAS_EXTERNAL]: true }
  })
  return { ...model, networks }
}

/** Gives the services further names on each of their networks. */
export function withAliases(
  model: ComposeModel,
  aliasesOf: (service: string) => readonly string[],
): ComposeModel {
  const services = mapValues(model.services, (service, name) => {
    const added = aliasesOf(name)
    if (added.length === 0 || !service['networks']) return service
    const networks = mapValues(joinedBy(service), (joined) => ({
      ...joined,
      aliases: [...new Set([...(joined?.aliases ?? []), ...added])],
    }))
    return { ...service, networks }
  })
  return { ...model, services }
}

/** Keeps the names `PROJECT_SERVICE_1` working, which Compose 1 gave to containers. */
export function withLegacyNames(model: ComposeModel): ComposeModel {
  const words = new Set(JSON.stringify(model.services).match(/[\w-]+/g))
  return withAliases(model, (service) =>
    [`${String(model['name'])}_${service}_1`].filter((name) => words.has(name)),
  )
}
