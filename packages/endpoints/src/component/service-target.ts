import type { ServiceTarget } from '../instance-server.ts'

/** `NAME=HOST:PORT`, `NAME=[IPV6]:PORT` or `NAME=unix:PATH`. */
const SERVICE = /^([a-z0-9][a-z0-9.-]{0,62})=(.+)$/
const ADDRESS = /^(?:\[([0-9A-Fa-f:.]+)\]|([^:[\]/\s]+)):(\d{1,5})$/
const UNIX = 'unix:'
/** The prefix of service names that are reserved for the network itself. */
const RESERVED = 'mycelium-'
/** Linux's `sun_path` has 108 bytes including the final zero. */
const PATH_BYTES_MAX = 107

/** Parses `HOST:PORT`, `[IPV6]:PORT` or `unix:PATH`. Returns `undefined` if it is malformed. */
export function parseTarget(text: string): ServiceTarget | undefined {
  if (text.startsWith(UNIX)) {
    const path = text.slice(UNIX.length)
    const bytes = Buffer.byteLength(path)
    return path.startsWith('/') && bytes <= PATH_BYTES_MAX ? { path } : undefined
  }
  const [, ipv6, name, digits] = ADDRESS.exec(text) ?? []
  const host = ipv6 ?? name
  const port = Number(digits)
  return host !== undefined && port <= 65_535 ? { host, port } : undefined
}

export function formatTarget(target: ServiceTarget): string {
  if ('path' in target) return `${UNIX}${target.path}`
  const { host, port } = target
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
}

/** Parses a `services` entry into a name and an address. Returns `undefined` if it is invalid. */
export function parseService(
  text: string,
): { readonly service: string; readonly target: ServiceTarget } | undefined {
  const [, service = '', address = ''] = SERVICE.exec(text) ?? []
  const target = parseTarget(address)
  const isOurs = service.startsWith(RESERVED)
  return service === '' || isOurs || target === undefined ? undefined : { service, target }
}
