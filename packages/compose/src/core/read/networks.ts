/** Adapts the networks of a file that was written for a host with other projects on it. */
import type { ComposeModel, ComposeService } from '../project-source.ts'
import { mapValues } from './move-paths.ts'
import { type RemarksAt, valueAt } from './outline.ts'

type Joined = Readonly<Record<string, { readonly aliases?: readonly string[] } | null>>

/** Matches the usual names of the network that a reverse proxy shares with its applications. */
const PROXY_NETWORK =
  /proxy|traefik|caddy|nginx|ingress|dokploy|coolify|tipi_main|(?<![a-z])(?:web|npm|swag)(?![a-z])/i

const joinedBy = (service: ComposeService): Joined => (service['networks'] ?? {}) as Joined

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
    // A fixed address needs the subnet, which only the other project knows.
    const isFixed = services.some((service) => valueAt(joinedBy(service)[key], 'ipv4_address'))
    if (!external || !isForProxy || isFixed) return network
    at(['networks', key, 'external']).warn(
      `the network ${key} is created in the guest, where no other project's proxy is on it`,
    )
    return own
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
