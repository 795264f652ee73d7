/** Decides the names and routes of a project from the user's choice and from its file. */
import { advise, toDo } from '@mycelium/interface/errors'
import { type ComposeModel, HOST_VARIABLE } from '../model/project-source.ts'
import type { RemarksAt } from '../model/outline.ts'
import { hasOwnProxy } from '../model/proxy-routes.ts'
import { labelRoutesOf, refuseStoreGuards } from './label-routes.ts'
import { backendOf, PROXY_SERVICE, publisherOf } from './proxy-backends.ts'
import { parseRouteOption, type WantedRoute } from './route-option.ts'
import {
  DNS_NAME,
  FROM_FILE,
  HTTPS_PORT,
  type HttpsChoice,
  type HttpsRoute,
  type HttpsSetting,
  type HttpsSite,
  isInDomain,
  NAME_LENGTH_MAX,
  NAMES_MAX,
  namesOf,
  ROUTE_PATH,
  ROUTES_MAX,
} from '../model/site.ts'

const SET_DOMAIN = 'mycelium domain set DOMAIN --dns PROVIDER --env-file FILE'

/** The container ports on which services usually speak TLS. */
const TLS_PORTS = [HTTPS_PORT, 8_443, 9_443]

/** The options of one deploy. What is absent stays as it was. */
export interface HttpsRequest {
  /** The values of `--https`. An empty list switches HTTPS off. */
  readonly routes?: readonly string[] | undefined
  readonly isPublic?: boolean | undefined
}

interface SiteInit {
  readonly wish: HttpsRequest
  readonly setting: HttpsSetting
  /** The routes of an app store's template. */
  readonly ofStore: readonly WantedRoute[]
  /** The services with `ports: []`, which get no route from the file. */
  readonly closed: ReadonlySet<string | undefined>
  readonly at: RemarksAt
}

/** Returns the site, or undefined for a project without HTTPS. */
export function planSite(model: ComposeModel, init: SiteInit): HttpsSite | undefined {
  const { wish, setting, at } = init
  const { domain } = setting
  const choice = choiceOf(wish, setting)
  const { refuse, warn } = at([])
  const wanted = choice.routes.flatMap((text) =>
    text === FROM_FILE ? routesOfFile(model, init, at) : routeOfOption(text, model, init),
  )
  if (wanted.length === 0) {
    if (wish.routes?.includes(FROM_FILE))
      refuse(advise('--https auto: the file has no routes', 'give --https SERVICE:PORT'))
    else if (wish.isPublic) refuse(advise('--public needs a route', 'give --https SERVICE:PORT'))
    else if (domain && !wish.routes && routesOfFile(model, init).length > 0)
      warn(`the project keeps its URLs. To serve its routes in ${domain}, give --https auto`)
    return undefined
  }
  if (choice.isPublic && !domain)
    refuse(advise('--public needs a domain', `${SET_DOMAIN}, or give --no-public`))
  const isPassedThrough = publisherOf(model, HTTPS_PORT) !== undefined
  const routes = withNames(wanted, model, init)
  for (const problem of problemsOf(model, routes)) refuse(problem)
  return { choice, domain, routes, isPassedThrough }
}

function choiceOf(wish: HttpsRequest, { choice, domain, isNew }: HttpsSetting): HttpsChoice {
  return {
    routes: wish.routes ?? choice?.routes ?? (isNew && domain ? [FROM_FILE] : []),
    isPublic: wish.isPublic ?? choice?.isPublic ?? false,
    keepsPorts: choice?.keepsPorts ?? !isNew,
  }
}

function routeOfOption(text: string, model: ComposeModel, init: SiteInit): WantedRoute[] {
  const { domain } = init.setting
  const refused = (why: string): WantedRoute[] => {
    init.at([]).refuse(`--https ${text}: ${why}`)
    return []
  }
  const route = parseRouteOption(text)
  if (!route) return refused('must be like web:8080 or api.example.org/v1=api:3000')
  const services = Object.keys(model.services)
  const service = route.service || services.join()
  if (!services.includes(service))
    return refused(`it must name one of the services: ${services.join(', ')}`)
  if (route.host === '' || isInDomain(route.host, domain)) return [{ ...route, service }]
  return refused(domain ? `the name is not in ${domain}` : `a name needs a domain: ${SET_DOMAIN}`)
}

function routesOfFile(model: ComposeModel, init: SiteInit, at?: RemarksAt): WantedRoute[] {
  const { domain } = init.setting
  const own = publisherOf(model, HTTPS_PORT)
  if (own) {
    const known = labelRoutesOf(model).filter(({ host }) => isInDomain(host, domain))
    return known.map(({ host }) => ({ host, path: '', ...own }))
  }
  if (hasOwnProxy(model)) return []
  const isOfStore = init.ofStore.length > 0
  const routes = (isOfStore ? init.ofStore : labelRoutesOf(model, at)).filter(
    ({ service }) => !init.closed.has(service) && Object.hasOwn(model.services, service),
  )
  if (isOfStore) for (const { service } of routes) refuseStoreGuards(model, service, at)
  return withOwnHosts(routes, model, init, at)
}

/** Replaces each name outside the domain with one of the project. */
function withOwnHosts(
  routes: readonly WantedRoute[],
  model: ComposeModel,
  init: SiteInit,
  at?: RemarksAt,
): WantedRoute[] {
  const { domain, localNames } = init.setting
  const isOfStore = init.ofStore.length > 0
  const main = domain ? `${String(model['name'])}.${domain}` : localNames[0]
  const isMainFree = !domain || routes.every(({ host }) => host !== main)
  const renamed = new Map<string, string>()
  for (const { host, service } of routes) {
    if (renamed.has(host) || (DNS_NAME.test(host) && isInDomain(host, domain))) continue
    const word = (/[a-z\d][\w-]*/.exec(host)?.[0] ?? service).toLowerCase().replaceAll('_', '-')
    const name = isMainFree && renamed.size === 0 ? '' : `${word}-${main}`
    const remarks = at?.(['services', service])
    if (name && !domain) remarks?.refuse(advise('a second name needs a domain', SET_DOMAIN))
    else if (host && !isOfStore) remarks?.warn(`${host} is served as ${name || main}`)
    renamed.set(host, name)
  }
  return routes.map((route) => ({ ...route, host: renamed.get(route.host) ?? route.host }))
}

/** Names the routes. Of two with the same name and path, the first counts. */
function withNames(wanted: readonly WantedRoute[], model: ComposeModel, init: SiteInit) {
  const { domain, localNames } = init.setting
  const main = [...(domain ? [`${String(model['name'])}.${domain}`] : []), ...localNames]
  const routes = new Map<string, HttpsRoute>()
  for (const { host, path: given, service, port, isTls = TLS_PORTS.includes(port) } of wanted) {
    const names = host === '' || host === main[0] ? main : [host]
    const path = given === '/' ? '' : given
    const key = `${names[0]}${path}`
    const first = routes.get(key)
    if (!first) routes.set(key, { names, path, service, port, isTls })
    else if (first.service !== service || first.port !== port)
      init.at([]).warn(`${key} leads to ${first.service}:${first.port}, not to ${service}:${port}`)
  }
  return [...routes.values()]
}

function problemsOf(model: ComposeModel, routes: readonly HttpsRoute[]): string[] {
  const names = namesOf({ routes })
  const own = publisherOf(model, HTTPS_PORT)
  const ofRoutes = routes.map(({ names: [name = ''], path, service, port }) => {
    if (name.length > NAME_LENGTH_MAX || !DNS_NAME.test(name) || !ROUTE_PATH.test(path))
      return `${name}${path} must be a DNS name of at most ${NAME_LENGTH_MAX} characters and a path`
    if (own && (own.service !== service || own.port !== port || path !== '')) {
      return toDo(
        `${own.service} publishes port 443, so it must end TLS for all names`,
        `give --https ${own.service}:${own.port}, or remove that port`,
      )
    }
    return (
      !backendOf(model, { service, port }) &&
      toDo(`HTTPS cannot reach ${service}`, 'put it on a network of the project, such as default')
    )
  })
  return [
    ...new Set(ofRoutes),
    (names.length > NAMES_MAX || routes.length > ROUTES_MAX) &&
      `a project has at most ${NAMES_MAX} names and ${ROUTES_MAX} routes`,
    PROXY_SERVICE in model.services && `the name ${PROXY_SERVICE} is reserved: rename that service`,
  ].filter((line) => line !== false)
}

/**
 * Puts the site's name in place of the project's address: after `https://`, and everywhere if the
 * project has no address of its own.
 */
export function withSiteName(
  model: ComposeModel,
  site: HttpsSite,
  hasPorts: boolean,
): ComposeModel {
  const [name = ''] = namesOf(site)
  const address = new RegExp(`(https?://)?(?<!\\$)\\$\\{${HOST_VARIABLE}\\}(:\\d+)?`, 'g')
  const text = JSON.stringify(model).replaceAll(
    address,
    (whole, scheme?: string, port?: string) => {
      if (hasPorts && (scheme !== 'https://' || port)) return whole
      return scheme ? `https://${name}` : name
    },
  )
  return JSON.parse(text) as ComposeModel
}
