/** Parses and formats ports in the syntax of Docker's `-p`. */
import { parseIpv4 } from '@mycelium/interface/ipv4'

const FORM = /^(?:(?:([^:]*):)?(\d+(?:-\d+)?)?:)?(\d+(?:-\d+)?)(?:\/(\w+))?$/
export const PORT_MAX = 65_535

export interface Port {
  readonly protocol: 'tcp' | 'udp'
  /** The address to listen on. The default is the VM's virtual IP. */
  readonly address?: string
  readonly own: number
  readonly guest: number
}

/** A range of `count` consecutive ports on both sides. */
export interface Ports extends Port {
  readonly count: number
}

/**
 * Parses `[[ADDRESS:][OWN]:]GUEST[/PROTOCOL]`.
 * @returns the ports, or an error message
 */
export function parsePorts(text: string): Ports | string {
  if (text.startsWith('[')) return 'guests have no IPv6'
  const [, address = '', ownText, guestText, named = 'tcp'] = FORM.exec(text) ?? []
  if (guestText === undefined) return 'it must be like 80, 8080:80, 53:53/udp or 127.0.0.1:8080:80'
  const protocol = named.toLowerCase()
  if (protocol !== 'tcp' && protocol !== 'udp') return 'the protocol must be tcp or udp'
  if (address !== '' && parseIpv4(address) === undefined) return `${address} is no IPv4 address`
  const [own, guest] = [rowOf(ownText ?? guestText), rowOf(guestText)]
  if (!own || !guest) return `ports are from 1 to ${PORT_MAX}, and a range begins with its lowest`
  if (guest.count > 1 && own.count !== guest.count) return 'both ranges must be equally long'
  const where = address === '' || address === '0.0.0.0' ? {} : { address }
  return { protocol, ...where, own: own.first, guest: guest.first, count: guest.count }
}

function rowOf(text: string): { readonly first: number; readonly count: number } | undefined {
  const [first = 0, last = first] = text.split('-').map(Number)
  return first >= 1 && first <= last && last <= PORT_MAX
    ? { first, count: last - first + 1 }
    : undefined
}

function formatRow(first: number, count: number): string {
  return count === 1 ? `${first}` : `${first}-${first + count - 1}`
}

export function formatPorts({ protocol, address, own, guest, count }: Ports): string {
  const parts = [address ?? [], formatRow(own, count), formatRow(guest, count)].flat()
  return `${parts.join(':')}/${protocol}`
}

export function eachPort(all: readonly Ports[]): readonly Port[] {
  return all.flatMap(({ count, own, guest, ...rest }) =>
    Array.from({ length: count }, (_, at) => ({ ...rest, own: own + at, guest: guest + at })),
  )
}

/** Returns true for a loopback port, which only programs on a gateway's machine can reach. */
export function isLocal({ address }: Port): boolean {
  return address?.startsWith('127.') === true
}

/** The usual URL scheme of well-known ports. */
const SCHEMES: Readonly<Record<number, string>> = {
  22: 'ssh',
  80: 'http',
  443: 'https',
  3000: 'http',
  3306: 'mysql',
  5432: 'postgresql',
  6379: 'redis',
  8000: 'http',
  8080: 'http',
  8443: 'https',
}

export function urlOf(host: string, { protocol, own, guest, count }: Ports): string {
  const usual = protocol === 'tcp' && count === 1 ? (SCHEMES[guest] ?? SCHEMES[own]) : undefined
  const isImplied = (usual === 'http' && own === 80) || (usual === 'https' && own === 443)
  return `${usual ?? protocol}://${host}${isImplied ? '' : `:${formatRow(own, count)}`}`
}
