/** Finds the ports that a file names for a reverse proxy, or only by `expose`. */
import type { ComposeModel, ComposeService } from './project-source.ts'
import { HTTP_PORT, isDatabasePort, type WebPort } from './web-ports.ts'

/** Matches the images of reverse proxies that read labels, and of tunnels. */
const PROXY_IMAGE = /^(?:traefik|caddy-docker-proxy|nginx-proxy|docker-gen|cloudflared|newt)$/
/** Matches the images of servers that only an application should reach, on whichever port. */
const BACKEND_IMAGE = new RegExp(
  'postgres|postgis|pgvect|timescale|mysql|mariadb|mongo(?!-express)|redis(?!-?insight|-comm)|' +
    'valkey|memcached|rabbitmq|elasticsearch|opensearch(?!-dash)|meilisearch|clickhouse|' +
    'couchdb|influxdb|qdrant|socket-proxy|fpm',
)
/** Matches what makes a proxy ask for a login, or admit only some addresses. */
const GUARD = /auth|whitelist|allowlist|sso|oidc|remote_ip|client_ip/i

/** A port that is meant for browsers, and whether its proxy would restrict access to it. */
export interface ProxyRoute extends WebPort {
  readonly isGuarded: boolean
}

const programOf = ({ image = '' }: ComposeService): string =>
  image.replace(/@.*/, '').replace(/^.*\//, '')

/** True if the project has a proxy or a tunnel of its own, which is then the only way in. */
export function hasOwnProxy({ services }: ComposeModel): boolean {
  return Object.values(services).some((one) => PROXY_IMAGE.test(programOf(one).replace(/:.*/, '')))
}

/** Returns the ports that are named for Traefik, caddy-docker-proxy and nginx-proxy. */
export function proxyRoutesOf({ services }: ComposeModel): ProxyRoute[] {
  return Object.entries(services).flatMap(([name, service]) =>
    [traefikRoutes, caddyRoutes, nginxRoutes].flatMap((routesOf) => {
      const { targets, ...rest } = routesOf(service)
      const valid = [...new Set(targets)].filter((port) => Number.isInteger(port) && port > 0)
      return valid.map((target) => ({ service: name, target, ...rest }))
    }),
  )
}

/** Returns the exposed ports that are not those of a database or another backend. */
export function exposedPortsOf({ services }: ComposeModel): WebPort[] {
  return Object.entries(services)
    .filter(([, service]) => !BACKEND_IMAGE.test(programOf(service)))
    .flatMap(([name, service]) =>
      exposedBy(service)
        .filter((port) => !isDatabasePort(port))
        .map((target) => ({ service: name, target, origin: 'expose' })),
    )
}

export function exposedBy(service: ComposeService): number[] {
  const ports = [service['expose'] ?? []]
    .flat()
    .map((port) => /^(\d+)(?:\/tcp)?$/.exec(String(port)))
  return [...new Set(ports.flatMap((match) => (match ? Number(match[1]) : [])))]
}

interface Routes extends Pick<ProxyRoute, 'origin' | 'isGuarded'> {
  readonly targets: readonly number[]
}

function traefikRoutes(service: ComposeService): Routes {
  const labels = Object.entries(service.labels ?? {})
  const valuesOf = (key: RegExp): string[] =>
    labels.filter(([name]) => key.test(name)).map(([, value]) => value)
  const named = valuesOf(/^traefik\.(?:http\.services\..+\.loadbalancer\.server\.)?port$/i)
  // Without a port, Traefik takes the lowest exposed one.
  const lowest = exposedBy(service)
    .sort((one, other) => one - other)
    .slice(0, 1)
  const isRouted = valuesOf(/^traefik\.(?:http\.routers\..+|frontend)\.rule$/i).length > 0
  const targets = named.length > 0 ? named.map(Number) : isRouted ? lowest : []
  const guards = [
    ...valuesOf(/^traefik\.http\.routers\..+\.middlewares$/i),
    ...labels.flatMap(
      ([name]) => /^traefik\.(?:http\.middlewares\.[^.]+|frontend)\.(.*)/i.exec(name)?.[1] ?? [],
    ),
  ]
  const hasFilter = valuesOf(/^traefik\.http\.routers\..+\.rule$/i).some((rule) =>
    /\bClientIP\(/i.test(rule),
  )
  const hasTlsOptions = valuesOf(/^traefik\.http\.routers\..+\.tls\.options$/i).length > 0
  return {
    origin: 'a label for Traefik',
    targets: service.labels?.['traefik.enable'] === 'false' ? [] : targets,
    // A middleware that is defined elsewhere may do anything, and TLS options may demand a client
    // certificate.
    isGuarded:
      hasFilter || hasTlsOptions || guards.some((text) => GUARD.test(text) || text.includes('@')),
  }
}

function caddyRoutes({ labels = {} }: ComposeService): Routes {
  const own = Object.entries(labels).filter(([name]) => /^caddy(?:_\d+)?\./.test(name))
  const targets = own.flatMap(([, value]) => {
    const match = /\{\{ *upstreams(?: +https?)?(?: +(\d+))? *\}\}/.exec(value)
    return match ? Number(match[1] ?? HTTP_PORT) : []
  })
  const isGuarded = own.some(
    ([name, value]) => GUARD.test(`${name} ${value}`) || name.endsWith('import'),
  )
  return { origin: 'a label for Caddy', targets, isGuarded }
}

function nginxRoutes(service: ComposeService): Routes {
  const { VIRTUAL_HOST, VIRTUAL_PORT, VIRTUAL_PROTO, NETWORK_ACCESS } = service.environment ?? {}
  const [only = HTTP_PORT, ...more] = exposedBy(service)
  const target = Number(VIRTUAL_PORT) || (more.length === 0 ? only : HTTP_PORT)
  const isRouted = VIRTUAL_HOST && /^https?$/.test(VIRTUAL_PROTO ?? 'http')
  const isGuarded = NETWORK_ACCESS === 'internal'
  return { origin: 'VIRTUAL_HOST', targets: isRouted ? [target] : [], isGuarded }
}
