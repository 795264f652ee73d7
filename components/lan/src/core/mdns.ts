/** The parts of multicast DNS that are needed to resolve a name to an IPv4 address (RFC 6762). */
import { ipv4Bytes } from '@mycelium/interface/ipv4'

const HEAD_BYTES = 12
const A = 1
const NSEC = 47
const ANY = 255
const INTERNET = 1
/** The cache-flush bit in a record's class. */
const FLUSH = 0x8000
const AUTHORITATIVE_ANSWER = 0x8400
/** The response code NXDOMAIN. */
const NO_SUCH_NAME = 3
/** The mask of the response flag, the opcode and the response code, which are all 0 in a query. */
const NOT_A_QUESTION = 0xf80f
const POINTER = 0xc0
const LABEL_BYTES_MAX = 63
/**
 * The length limit of a name (appendix C). With pointers, every question could repeat the longest
 * name.
 */
const NAME_BYTES_MAX = 255
/** The most labels and pointers that are read per name, and questions per message. */
const STEPS_MAX = 128
/** The TTL of records. A removed name is not withdrawn, but expires. */
const TTL_SECONDS = 30
/** The TTL in legacy unicast responses (section 6.7). */
const PLAIN_TTL_SECONDS = 10

/**
 * Returns a VM's two mDNS names. The second is for resolvers that query only two-label names, as
 * nss-mdns does by default.
 */
export function namesOf(vm: string, network: string): readonly [string, string] {
  return [`${vm}.${networkNameOf(network)}`, `${labelOf(`${vm}-${slugOf(network)}`)}.local`]
}

/** Returns all names of a VM that need no domain. */
export function localNamesOf(vm: string, network: string): string[] {
  return [...namesOf(vm, network), `${vm}.${internalZoneOf(network)}`]
}

/** Returns the mDNS name of the network's own address. */
export function networkNameOf(network: string): string {
  return `${labelOf(slugOf(network))}.local`
}

/** Returns the DNS zone in which each VM has its name, such as `garden.internal`. */
export function internalZoneOf(network: string): string {
  return `${labelOf(slugOf(network))}.internal`
}

function labelOf(text: string): string {
  return text.slice(0, LABEL_BYTES_MAX).replace(/-$/, '')
}

function slugOf(network: string): string {
  const words = network
    .normalize('NFKD')
    .replaceAll(/\p{M}/gu, '')
    .toLowerCase()
    .match(/[a-z0-9]+/g)
  return words?.join('-') ?? 'mycelium'
}

export interface Question {
  readonly name: string
  readonly type: number
}

export interface Query {
  readonly id: number
  readonly questions: readonly Question[]
}

/** Parses a query. Returns undefined if the message is malformed or not a query. */
export function readQuery(message: Uint8Array): Query | undefined {
  const view = new DataView(message.buffer, message.byteOffset, message.byteLength)
  if (message.length < HEAD_BYTES || (view.getUint16(2) & NOT_A_QUESTION) !== 0) return undefined
  const questions: Question[] = []
  for (let at = HEAD_BYTES; questions.length < Math.min(view.getUint16(4), STEPS_MAX);) {
    const read = readName(message, at)
    if (read === undefined || read.end + 4 > message.length) return undefined
    questions.push({ name: read.name, type: view.getUint16(read.end) })
    at = read.end + 4
  }
  return { id: view.getUint16(0), questions }
}

function readName(
  message: Uint8Array,
  at: number,
): { readonly name: string; readonly end: number } | undefined {
  const labels: string[] = []
  let end: number | undefined
  let bytes = 0
  for (let step = 0; step < STEPS_MAX && at < message.length; step++) {
    const length = message[at] ?? 0
    if (length === 0) return { name: labels.join('.'), end: end ?? at + 1 }
    if (length >= POINTER) {
      end ??= at + 2
      at = ((length - POINTER) << 8) | (message[at + 1] ?? 0)
    } else {
      bytes += 1 + length
      if (length > LABEL_BYTES_MAX || bytes > NAME_BYTES_MAX) return undefined
      labels.push(String.fromCharCode(...message.subarray(at + 1, at + 1 + length)))
      at += 1 + length
    }
  }
  return undefined
}

function words(...values: readonly number[]): number[] {
  return values.flatMap((value) => [value >> 8, value & 0xff])
}

function nameBytes(name: string): number[] {
  return [...name.split('.'), ''].flatMap((label) => [
    label.length,
    ...new TextEncoder().encode(label),
  ])
}

/**
 * Builds a multicast response with the A record, and an NSEC record so that nobody waits for an
 * IPv6 address.
 */
export function announcementOf(name: string, address: string): Uint8Array {
  const record = (type: number, data: readonly number[]): number[] => [
    ...nameBytes(name),
    ...words(type, FLUSH | INTERNET, 0, TTL_SECONDS, data.length),
    ...data,
  ]
  return Uint8Array.from([
    ...words(0, AUTHORITATIVE_ANSWER, 0, 1, 0, 1),
    ...record(A, [...ipv4Bytes(address)]),
    ...record(NSEC, [POINTER, HEAD_BYTES, 0, 1, 0x80 >> A]),
  ])
}

/**
 * Builds a legacy unicast response, for a resolver that queries as it would a DNS server. Without
 * an address, it says that the name does not exist.
 */
export function plainAnswerOf(
  id: number,
  { name, type }: Question,
  ...addresses: readonly string[]
): Uint8Array {
  const asked = type === A || type === ANY ? addresses : []
  const record = [POINTER, HEAD_BYTES, ...words(A, INTERNET, 0, PLAIN_TTL_SECONDS, 4)]
  const flags = AUTHORITATIVE_ANSWER | (addresses.length === 0 ? NO_SUCH_NAME : 0)
  return Uint8Array.from([
    ...words(id, flags, 1, asked.length, 0, 0),
    ...nameBytes(name),
    ...words(type, INTERNET),
    ...asked.flatMap((address) => [...record, ...ipv4Bytes(address)]),
  ])
}
