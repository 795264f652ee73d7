import type { ServiceTarget } from '../instance-server.ts'

/** `NAME=HOST:PORT`, `NAME=[IPV6]:PORT` or `NAME=unix:PATH`. */
const SERVICE = /^([a-z0-9][a-z0-9.-]{0,62})=(.+)$/
const ADDRESS = /^(?:\[([0-9A-Fa-f:.]+)\]|([^:[\]/\s]+)):(\d{1,5})$/
const UNIX = 'unix:'
/** Names that begin so are of the network itself. */
const RESERVED = 'mycelium-'
/** `sun_path` of Linux has 108 bytes with its final zero. */
const PATH_BYTES_MAX = 107

/** An address of this machine in words: `HOST:PORT`, `[IPV6]:PORT` or `unix:PATH`. */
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

/** A service of this node and where it listens; undefined: the text is malformed. */
export function parseService(
  text: string,
): { readonly service: string; readonly target: ServiceTarget } | undefined {
  const [, service = '', address = ''] = SERVICE.exec(text) ?? []
  const target = parseTarget(address)
  const isOurs = service.startsWith(RESERVED)
  return service === '' || isOurs || target === undefined ? undefined : { service, target }
}
