/** Reads routes from the labels for Traefik and for caddy-docker-proxy. */
import { advise } from '@mycelium/interface/errors'
import type { ComposeModel, ComposeService } from '../model/project-source.ts'
import type { RemarksAt } from '../model/outline.ts'
import { exposedBy } from '../model/proxy-routes.ts'
import { HTTP_PORT } from '../model/web-ports.ts'
import type { WantedRoute } from './route-option.ts'
import { ROUTE_PATH } from '../model/site.ts'

type LabelRoute = Omit<WantedRoute, 'service'>
/** Reports a label that HAProxy would not follow. */
type Refuse = (label: string, why: string) => void

const MAY_GUARD = 'is not supported, and it may be the only login'
/** Matches the kinds of middleware without which an application works just as safely. */
const HARMLESS = /^(?:redirectscheme|compress)(?:\.|$)/
const MIDDLEWARE = /^traefik\.http\.middlewares\.([^.]+)\.(.*)/
const UPSTREAMS = /^(?:(\/\S*?)\*? +)?\{\{ *upstreams(?: +(https?))?(?: +(\d{1,5}))? *\}\}$/

/** @param at - receives the labels that cannot be followed */
export function labelRoutesOf(model: ComposeModel, at?: RemarksAt): WantedRoute[] {
  const harmless = harmlessMiddlewares(model)
  const all = Object.entries(model.services).flatMap(([name, service]) => {
    const refuse = refuserOf(name, at)
    const routes = [...traefikRoutes(service, harmless, refuse), ...caddyRoutes(service, refuse)]
    return routes.map((route) => ({ ...route, service: name }))
  })
  // A rule without a host matches every name, after the rules that have it.
  const named = all.filter(({ host }) => host !== '')
  const hosts = [...new Set(named.map(({ host }) => host))]
  const others = all.flatMap((route) =>
    route.host ? [] : hosts.map((host) => ({ ...route, host })),
  )
  return named.length === 0 ? all : [...named, ...others]
}

/** Refuses the middlewares and directives that Coolify would add to its route for a service. */
export function refuseStoreGuards({ services }: ComposeModel, name: string, at?: RemarksAt): void {
  for (const label of Object.keys(services[name]?.labels ?? {})) {
    const kind = MIDDLEWARE.exec(label.toLowerCase())?.[2]
    const isGuard = kind ? !HARMLESS.test(kind) : /\.middlewares$|^caddy(?:_\d+)?\./i.test(label)
    if (isGuard) refuserOf(name, at)(label, MAY_GUARD)
  }
}

function refuserOf(service: string, at?: RemarksAt): Refuse {
  return (label, why) =>
    at?.(['services', service, 'labels', label], label).refuse(
      advise(`${label} ${why}`, `remove it, or give --https ${service}:PORT or --no-https`),
    )
}

function harmlessMiddlewares({ services }: ComposeModel): ReadonlyMap<string, boolean> {
  const labels = Object.values(services).flatMap((one) => Object.keys(one.labels ?? {}))
  const found = new Map<string, boolean>()
  for (const label of labels) {
    const [, name, kind = ''] = MIDDLEWARE.exec(label.toLowerCase()) ?? []
    if (name) found.set(name, found.get(name) !== false && HARMLESS.test(kind))
  }
  return found
}

function traefikRoutes(
  service: ComposeService,
  harmless: ReadonlyMap<string, boolean>,
  refuse: Refuse,
): LabelRoute[] {
  const written = Object.entries(service.labels ?? {})
  const labels = new Map(written.map(([label, value]) => [label.toLowerCase(), value]))
  if (labels.get('traefik.enable')?.toLowerCase() === 'false') return []
  const [onlyBackend] = [...labels.keys()].flatMap(
    (label) => /^traefik\.http\.services\.([^.]+)\./.exec(label)?.[1] ?? [],
  )
  const plain = (name: string): string =>
    name
      .trim()
      .toLowerCase()
      .replace(/@docker$/, '')
  return written.flatMap(([label, value]) => {
    const [, router, key] = /^(traefik\.http\.routers\.[^.]+)\.(.*)/.exec(label.toLowerCase()) ?? []
    const isGuard = (name: string): boolean => name !== '' && harmless.get(plain(name)) !== true
    if (key === 'tls.options' || (key === 'middlewares' && value.split(',').some(isGuard)))
      refuse(label, MAY_GUARD)
    if (key !== 'rule') return []
    const backend = plain(labels.get(`${router}.service`) ?? onlyBackend ?? '')
    const server = `traefik.http.services.${backend}.loadbalancer.server`
    // Without a port, Traefik takes the lowest exposed one.
    const exposed = [...exposedBy(service), ...(service.ports ?? []).map(({ target }) => target)]
    // A backend of another provider, such as noop@internal, is not this container.
    const port = backend.includes('@')
      ? 0
      : Number(labels.get(`${server}.port`) ?? Math.min(...exposed))
    const matches = matchesOf(value)
    if (!matches) refuse(label, 'may have only Host, PathPrefix, && and ||')
    else if (!(port >= 1 && port <= 65_535)) refuse(label, 'leads to no port that the file names')
    const isTls = labels.get(`${server}.scheme`) === 'https'
    return (matches ?? []).map((match) => ({ ...match, port, isTls }))
  })
}

/** Reads a rule whose alternatives each have a `Host`, a `PathPrefix`, or both. */
function matchesOf(rule: string): Pick<LabelRoute, 'host' | 'path'>[] | undefined {
  const matches: Pick<LabelRoute, 'host' | 'path'>[] = []
  for (const alternative of rule.split('||')) {
    const found = new Map<string, string[]>()
    for (const term of alternative
      .trim()
      .replace(/^\((.*)\)$/, '$1')
      .split('&&')) {
      const [, kind, list = ''] = /^(Host|PathPrefix)\(([^()]*)\)$/.exec(term.trim()) ?? []
      if (kind === undefined || found.has(kind)) return undefined
      found.set(
        kind,
        list.split(',').map((one) => one.trim().slice(1, -1)),
      )
    }
    const paths = found.get('PathPrefix') ?? ['']
    if (!paths.every((path) => ROUTE_PATH.test(path))) return undefined
    for (const host of found.get('Host') ?? [''])
      matches.push(...paths.map((path) => ({ host: host.toLowerCase(), path })))
  }
  return matches
}

function caddyRoutes({ labels = {} }: ComposeService, refuse: Refuse): LabelRoute[] {
  return Object.entries(labels).flatMap(([label, value]) => {
    const [, block = '', directive = ''] = /^(caddy(?:_\d+)?)\.(?:\d+_)?(.*)/.exec(label) ?? []
    const addresses = labels[block]
    if (!addresses || /^(?:encode|log|tls(?:\.dns)?)$/.test(directive)) return []
    const [isProxy, path = '', scheme, port = HTTP_PORT] = UPSTREAMS.exec(value.trim()) ?? []
    if (!/^reverse_proxy(?:_\d+)?$/.test(directive) || !isProxy || !ROUTE_PATH.test(path)) {
      refuse(label, MAY_GUARD)
      return []
    }
    return (addresses.match(/[^\s,]+/g) ?? []).map((address) => {
      const host = address.toLowerCase().replaceAll(/^https?:\/\/|(?::\d+)?\/?$/g, '')
      if (host.includes('/')) refuse(block, 'may have only host names')
      return { host, path, port: Number(port), isTls: scheme === 'https' }
    })
  })
}
