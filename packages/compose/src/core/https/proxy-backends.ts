/** Finds how the proxy in a guest reaches a service. */
import type { ComposeModel } from '../model/project-source.ts'
import type { HttpsRoute } from '../model/site.ts'

/** The service that ends TLS for a project, and its image. */
export const PROXY_SERVICE = 'mycelium-https'
export const PROXY_IMAGE = 'mycelium-https:1'
/** The name under which the proxy knows the guest itself. */
export const GUEST_HOST = 'mycelium-guest'

type ServicePort = Pick<HttpsRoute, 'service' | 'port'>

export interface Backend {
  readonly host: string
  readonly port: number
  /** The network on which `host` resolves. It is absent for a port of the guest itself. */
  readonly network?: string
}

/** Returns the service and the container port behind a published TCP port. */
export function publisherOf({ services }: ComposeModel, port: number): ServicePort | undefined {
  for (const [service, { ports = [] }] of Object.entries(services)) {
    const found = ports.find((one) => one.published === `${port}` && one.protocol !== 'udp')
    if (found) return { service, port: found.target }
  }
  return undefined
}

export function backendOf(
  model: ComposeModel,
  { service, port }: ServicePort,
): Backend | undefined {
  const modeOf = (name: string): unknown => model.services[name]?.['network_mode']
  const host = /^service:(.+)/.exec(String(modeOf(service)))?.[1] ?? service
  const { networks = { default: null }, ports = [] } = model.services[host] ?? {}
  if (modeOf(host) === 'host') return { host: GUEST_HOST, port }
  const network = Object.keys(networks ?? {}).find(
    (key) => model.networks?.[key]?.driver !== 'ipvlan',
  )
  if (modeOf(host) === undefined && network !== undefined) return { host, port, network }
  // The default bridge resolves no names, so only a published port leads there.
  const { published } = ports.find(({ target }) => target === port) ?? {}
  return published ? { host: GUEST_HOST, port: Number(published) } : undefined
}
