/**
 * Coolify's templates ask for addresses by `SERVICE_URL_*` and `SERVICE_FQDN_*`, carry files
 * inline, and do not declare their volumes.
 */
import type { WantedRoute } from '../../https/route-option.ts'
import type { HttpsSite } from '../../model/site.ts'
import type { ComposeModel } from '../../model/project-source.ts'
import { mapValues } from '../../model/move-paths.ts'
import {
  entriesAt,
  type Outline,
  type OutlineEntry,
  partsAt,
  type Spot,
} from '../../model/outline.ts'
import { authorityOf, HOST_MARK } from '../../model/placeholders.ts'
import { GENERATED, isPasswordName } from '../../model/secret-names.ts'
import { type Setting, settingsIn, usesIn } from '../../model/variables.ts'
import { HTTP_PORT, PortPicker, type WebPort } from '../../model/web-ports.ts'
import type { Dialect, MadeFile, Template } from './dialect.ts'

/** The keys of a service that Coolify adds, and that Compose would reject. */
const COOLIFY_KEYS: readonly string[] = [
  'exclude_from_hc',
  'volumes.*.is_directory',
  'volumes.*.isDirectory',
  'volumes.*.content',
].map((key) => `services.*.${key}`)

/**
 * Returns the entries that must be hidden from Compose. A `mode` counts only beside `content`,
 * because elsewhere it may be a user's attempt to make a mount read-only.
 */
export function coolifyEntriesIn(outline: Outline): OutlineEntry[] {
  const modes = partsAt(outline, 'services.*.volumes.*').flatMap((mount) =>
    entriesAt(mount, 'content').length > 0 ? entriesAt(mount, 'mode') : [],
  )
  return [...entriesAt(outline, ...COOLIFY_KEYS), ...modes]
}

const ADDRESS = /^SERVICE_(URL|FQDN)_(\w+?)(?:_(\d{2,5}))?$/

/** A port that Coolify's proxy would route to, with the name and the path of its address. */
interface Route extends WebPort {
  readonly id: string
  readonly published: number
  readonly path: string
}

/** A variable that is filled with an address, and its value without HTTPS. */
interface Address {
  readonly use: Spot & { readonly name: string }
  readonly route: Route | undefined
  readonly value: string
}

export function readCoolify(template: Template): Dialect | undefined {
  const { outline, text } = template
  const declared = settingsIn(outline).filter(({ value }) => !value || value.startsWith('/'))
  const isTemplate =
    /^# (?:slogan|port): /m.test(text) ||
    entriesAt(outline, ...COOLIFY_KEYS).length > 0 ||
    [...usesIn(outline), ...declared].some(({ name }) => GENERATED.test(name) || ADDRESS.test(name))
  if (!isTemplate) return undefined
  const port = Number(/^# port: *(\d{1,5})\b/m.exec(text)?.[1])
  const routes = routesOf(template, declared, port || HTTP_PORT)
  const addresses = fillAddresses(template, declared, routes)
  fillPrefilled(template)
  return {
    additions: { volumes: volumesNamedIn(outline) },
    files: inlineFilesOf(template),
    webPorts({ services }) {
      const [service = '', ...others] = Object.keys(services)
      const isOnly = routes.length === 0 && others.length === 0 && port > 0
      return isOnly ? [{ service, target: port, origin: 'the comment # port' }] : routes
    },
    routes: httpsRoutesOf(routes, port),
    settleAddresses: (site) => settleAddresses(template, addresses, site),
    adapt: withCreatedPaths,
  }
}

/** Returns the routes. Where an address has two, the first is the one that clients are told. */
function routesOf(
  { outline, variables }: Template,
  declared: readonly Setting[],
  port: number,
): Route[] {
  const picker = new PortPicker(outline)
  const requests = declared.flatMap((setting) => {
    const [, , id, digits] = ADDRESS.exec(setting.name) ?? []
    return id === undefined ? [] : { ...setting, id, digits }
  })
  const numbered = new Set(requests.filter(({ digits }) => digits).map(({ id }) => id))
  const routes = requests
    .filter(({ id, digits }) => digits ?? !numbered.has(id))
    .map(({ id, digits, service, name, value: path = '' }) => {
      const target = Number(digits ?? port)
      return { id, service, target, published: picker.pick(service, target), path, origin: name }
    })
  // A host name has no room for a port, so the first route that needs one also gets port 80.
  const named = new Set(
    usesIn(outline).flatMap(({ name }) => {
      const [, kind, id] = ADDRESS.exec(name) ?? []
      return kind === 'FQDN' && variables.get(name) === undefined ? [id] : []
    }),
  )
  const first = routes.find(({ id }) => named.has(id))
  return first && picker.take(first.service, first.target, HTTP_PORT)
    ? [{ ...first, published: HTTP_PORT }, ...routes]
    : routes
}

/** Puts the template's main port first. A further port of the same address gets its own name. */
function httpsRoutesOf(given: readonly Route[], mainPort: number): WantedRoute[] {
  const isMain = ({ target }: Route): number => Number(target === mainPort)
  const routes = given.toSorted((one, other) => isMain(other) - isMain(one))
  return routes.map(({ id, path, service, target: port }) => {
    const first = routes.find((one) => one.id === id && one.path === path)
    const host = (first?.target === port ? id : `${id}-${port}`).toLowerCase()
    // Coolify's proxy speaks plain HTTP to every port, even to 8443.
    return { host, path, service, port, isTls: false }
  })
}

function fillAddresses(
  { outline, variables }: Template,
  declared: readonly Setting[],
  routes: readonly Route[],
): Address[] {
  const addresses: Address[] = []
  const texts = outline.map(({ value }) => value).join('\n')
  const beforePort = new Set(
    [...texts.matchAll(/\$\{?(SERVICE_FQDN_\w+)\}?:[\d$]/g)].map((use) => use[1]),
  )
  for (const use of [...usesIn(outline), ...declared]) {
    const { name } = use
    const [, kind, id, digits] = ADDRESS.exec(name) ?? []
    const hasDefault = 'form' in use && use.form === 'default'
    if (kind === undefined || hasDefault || variables.get(name) !== undefined) continue
    const route = routes.find((one) => one.id === id && (!digits || one.target === Number(digits)))
    const { published = HTTP_PORT, path = '' } = route ?? {}
    const authority = beforePort.has(name) ? HOST_MARK : authorityOf(published)
    const value = kind === 'URL' ? `http://${authority}${path}` : authority
    variables.set({ [name]: value })
    addresses.push({ use, route, value })
  }
  return addresses
}

function settleAddresses(
  { on }: Template,
  addresses: readonly Address[],
  site: HttpsSite | undefined,
): Record<string, string> {
  const secure: Record<string, string> = {}
  for (const { use, route, value: plain } of addresses) {
    const { name } = use
    const served = site?.routes.find(
      ({ service, port }) => !route || (service === route.service && port === route.target),
    )
    const [host] = served?.names ?? []
    if (host)
      secure[name] = plain.startsWith('http://') ? `https://${host}${route?.path ?? ''}` : host
    const value = secure[name] ?? plain
    const shown = value.replace(HOST_MARK, "<the project's address>")
    on(use).warn(`${name} is not set, and becomes ${shown}`)
  }
  return secure
}

/**
 * In Coolify, the text of `${NAME:?text}` is the initial value, and so is that of `${NAME:-text}`
 * for the variable's other uses. In Compose, the first is a message and the second is local.
 */
function fillPrefilled({ outline, text, variables }: Template): void {
  if (!/^# slogan: /m.test(text)) return
  const withoutDefault = new Set(
    usesIn(outline).flatMap(({ name, form }) => (form === 'default' ? [] : name)),
  )
  for (const { value = '' } of outline) {
    for (const [, name = '', initial = ''] of value.matchAll(/\$\{(\w+):[?-]([^${}]+)\}/g))
      if (withoutDefault.has(name) && !isPasswordName(name)) variables.set({ [name]: initial })
  }
}

function volumesNamedIn(outline: Outline): object {
  const names = entriesAt(outline, 'services.*.volumes.*', 'services.*.volumes.*.source').flatMap(
    ({ value = '' }) => /^(\w[\w.-]*)(?::|$)/.exec(value)?.[1] ?? [],
  )
  return Object.fromEntries(names.map((name) => [name, {}]))
}

function inlineFilesOf({ outline, variables }: Template): MadeFile[] {
  return partsAt(outline, 'services.*.volumes.*').flatMap((mount) => {
    const [source] = entriesAt(mount, 'source')
    const [content] = entriesAt(mount, 'content')
    if (source?.value === undefined || !content) return []
    return { path: variables.expand(source.value), text: content.value ?? '' }
  })
}

/** Coolify creates a missing directory also for the long syntax of a bind mount. */
function withCreatedPaths(model: ComposeModel): ComposeModel {
  const services = mapValues(model.services, (service) => {
    const volumes = service.volumes?.map((mount) =>
      mount.type === 'bind' ? { ...mount, bind: { ...mount.bind, create_host_path: true } } : mount,
    )
    return { ...service, ...(volumes && { volumes }) }
  })
  return { ...model, services }
}
