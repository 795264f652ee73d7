/** Publishes the ports that a file leaves to a reverse proxy. */
import {
  type ComposeModel,
  type ComposePort,
  type ComposeService,
  replicasOf,
} from './project-source.ts'
import { entriesAt, type Outline, type OutlineEntry, type RemarksAt } from './outline.ts'

export const HTTP_PORT = 80
/** The first port to try if another service already publishes the wanted one. */
const SPARE_PORT_FIRST = 8_080
/** The ports of databases, caches and brokers that do not speak HTTP. */
const DATABASE_PORTS = new Set([
  ...[1_433, 1_521, 1_883, 2_181, 3_306, 4_222, 5_432, 5_433, 5_672, 6_379, 6_380, 6_432],
  ...[7_687, 9_042, 9_092, 11_211, 26_257, 27_017],
])

export const isDatabasePort = (port: number): boolean => DATABASE_PORTS.has(port)

/** A port on which a service answers browsers. */
export interface WebPort {
  readonly service: string
  readonly target: number
  /** The number that clients have been told. @default any, preferably `target` */
  readonly published?: number
  /** What names the port, as the subject of a sentence. */
  readonly origin: string
}

/** Chooses published numbers before Compose has run, for the addresses in a template. */
export class PortPicker {
  /** The service and container port of each published number. */
  readonly #taken = new Map<number, string>()

  constructor(outline: Outline) {
    for (const { path, value = '' } of entriesAt(outline, 'services.*.ports.*')) {
      const [, published, target] = /(\d+)\}?:(\d+)(?:\/tcp)?$/.exec(value) ?? []
      if (published) this.#taken.set(Number(published), `${path[1]}:${target}`)
    }
  }

  /** Reserves a number for a container's port. Returns false if another port has it. */
  take(service: string, target: number, published: number): boolean {
    const owner = `${service}:${target}`
    if (!this.#taken.has(published)) this.#taken.set(published, owner)
    return this.#taken.get(published) === owner
  }

  pick(service: string, target: number): number {
    return firstFree(target, (port) => this.take(service, target, port))
  }
}

function firstFree(wanted: number, isFree: (port: number) => boolean): number {
  let port = wanted
  while (!isFree(port)) port = Math.max(port + 1, SPARE_PORT_FIRST)
  return port
}

const isTcp = ({ protocol = 'tcp' }: ComposePort): boolean => protocol.toLowerCase() === 'tcp'
const isLocal = ({ host_ip = '' }: ComposePort): boolean => /^127\.|^::1$/.test(host_ip)

/** Returns the services with `ports: []` in some file. Compose merges that into other lists. */
export function closedServicesOf(outline: Outline): ReadonlySet<string | undefined> {
  const isEmptyList = ({ path }: OutlineEntry, index: number): boolean =>
    path.length === 3 &&
    path[0] === 'services' &&
    path[2] === 'ports' &&
    (outline[index + 1]?.path.length ?? 0) <= path.length
  return new Set(outline.filter(isEmptyList).map(({ path }) => path[1]))
}

/**
 * Adds web ports to a model, and returns the added numbers. A service with `ports: []` stays
 * closed, and so does a port that the file binds to `127.0.0.1`.
 */
export function publishWebPorts(
  model: ComposeModel,
  webPorts: readonly WebPort[],
  at: RemarksAt,
): { readonly model: ComposeModel; readonly added: readonly number[] } {
  const services = new Map(Object.entries(model.services))
  const added: number[] = []
  const listed = [...services.values()].flatMap(({ ports = [] }) => ports.filter(isTcp))
  const taken = new Set(listed.map(({ published }) => Number(published)))
  for (const { service: asked, target, published: told, origin } of webPorts) {
    const name = /^service:(.+)/.exec(String(services.get(asked)?.['network_mode']))?.[1] ?? asked
    const service = services.get(name)
    if (!service || [asked, name].some((one) => services.get(one)?.ports?.length === 0)) continue
    const { ports = [] } = service
    const own = ports.filter((one) => isTcp(one) && one.target === target)
    const isThere = (one: ComposePort): boolean =>
      told === undefined || isLocal(one) || one.published === `${told}`
    if (own.some(isThere)) continue
    const remarks = at(['services', asked])
    const obstacle = obstacleTo(service, target)
    if (obstacle) {
      remarks.warn(`${origin} names port ${target}, which is not published: ${obstacle}`)
      continue
    }
    const isOnHost = service['network_mode'] === 'host'
    const published = isOnHost ? target : firstFree(told ?? target, (port) => !taken.has(port))
    taken.add(published)
    // An entry without a number would otherwise be published a second time.
    const kept = ports.filter((one) => !own.includes(one) || one.published || published !== target)
    services.set(name, { ...service, ports: [...kept, { target, published: `${published}` }] })
    if (kept.length === ports.length) added.push(published)
    remarks.warn(`${origin} publishes ${published}:${target}, without HTTPS`)
  }
  return { model: { ...model, services: Object.fromEntries(services) }, added }
}

function obstacleTo(service: ComposeService, target: number): string | undefined {
  if (isDatabasePort(target))
    return `it is a database's. To open it to the LAN, add ports: ["${target}:${target}"]`
  if (replicasOf(service) > 1) return 'replicas cannot share a port'
  return service['network_mode'] === 'none' ? 'the service has no network' : undefined
}
