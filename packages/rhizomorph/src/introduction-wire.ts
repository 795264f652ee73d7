/**
 * The requests and responses of the `links` protocol, each one CBOR map. Decoding is strict: no
 * indefinite lengths, no tags, no unknown keys, and every length is bounded.
 *
 * Because unknown keys are rejected, a response has only the fields of the request's `version`. An
 * older peer rejects a request with a `version`, which is then repeated without it.
 */
import { decode, encode } from 'cborg'
import type { NodeId } from '@mycelium/interface'
import { LINKS_MAX, NODE_ID_BYTES_MAX, PURPOSE_BYTES_MAX } from './core/session-constants.ts'
import { SESSION_ID_BYTES } from './core/session-constants.ts'
import { IntroductionError } from './errors.ts'
import { TOKEN_BYTES } from './link-proof.ts'

/** The maximum size of a request or response. Longer ones are rejected before parsing. */
export const INTRODUCTION_BYTES_MAX = 8_192
/** Long enough for an IPv6 address with a zone. */
const HOST_CHARS_MAX = 64
/** Paths are not allowed, so that a member cannot make others request arbitrary HTTP resources. */
const WEB_SOCKET_ADDRESS = /^wss?:\/\/[^\s/?#@\\]+$/
/** Long enough for a host name of 253 characters. */
const WEB_SOCKET_ADDRESS_CHARS_MAX = 270
/** The protocol version, whose responses have `meetsAt`. Version 1 is implicit. */
export const INTRODUCTION_VERSION = 5
/** The first version whose responses have `spareHosts`. */
export const SPARE_HOSTS_VERSION = 4
/** The version of a request for the ports to probe, whose response has `probes`. */
export const PROBES_VERSION = 3
/** The error code with which a peer rejects a request that it does not understand. */
export const NOT_UNDERSTOOD: IntroductionError['code'] = 'ERR_RHIZOMORPH_INTRODUCTION'
/** The highest accepted version. A newer request gets the fields that this end knows. */
const VERSION_MAX = 255

export type IntroductionRequest =
  /** Requests a token for the first link of a new session, and this node's addresses. */
  | {
      readonly op: 'open'
      readonly session: Uint8Array
      readonly purpose: string
      readonly version?: number
    }
  /** Requests this node's current addresses. */
  | { readonly op: 'where'; readonly version?: number }
  /** Requests a token for a connection to `to` that this node relays. */
  | { readonly op: 'relay'; readonly id: Uint8Array; readonly to: NodeId }
  /** Asks this node to connect to the relay `at`, where the caller waits under `id`. */
  | { readonly op: 'meet'; readonly id: Uint8Array; readonly at: NodeId }

export interface IntroductionAnswer {
  /** Absent in the answer to `where`. */
  readonly token?: Uint8Array
  readonly hosts: readonly string[]
  readonly port: number
  /** The URLs for WebSocket links, since version 2. See {@link isWebSocketAddress}. */
  readonly webSockets?: readonly string[]
  /** Since version 3, and true if others may judge this node's machine by probing `port`. */
  readonly probes?: boolean
  /**
   * The hosts on Wi-Fi, tunnels and container bridges, since version 4. A node that sends this
   * field also understands the rank in a hello.
   */
  readonly spareHosts?: readonly string[]
  /** The relays to which this node connects on request, since version 5. */
  readonly meetsAt?: readonly NodeId[]
}

/** Formats a host for use before a port, with brackets around an IPv6 address. */
export function inAddress(host: string): string {
  return host.includes(':') ? `[${host}]` : host
}

/** Returns true if the text has the form `wss://host` or `ws://host:port`. */
export function isWebSocketAddress(text: string): boolean {
  const isShort = text.length <= WEB_SOCKET_ADDRESS_CHARS_MAX
  return isShort && WEB_SOCKET_ADDRESS.test(text) && URL.canParse(text)
}

export function encodeRequest(request: IntroductionRequest): Uint8Array {
  return encode(request)
}

export function encodeAnswer(answer: IntroductionAnswer): Uint8Array {
  return encode(answer)
}

/** @throws {IntroductionError} `ERR_RHIZOMORPH_INTRODUCTION` */
export function decodeRequest(bytes: Uint8Array): IntroductionRequest {
  const map = mapIn(bytes)
  const op = map['op']
  switch (op) {
    case 'open':
      return {
        op,
        session: bytesIn(map, 'session', SESSION_ID_BYTES),
        purpose: textIn(map, 'purpose', PURPOSE_BYTES_MAX),
        ...versionIn(map),
        ...noOther(map, ['op', 'session', 'purpose', 'version']),
      }
    case 'where':
      return { op, ...versionIn(map), ...noOther(map, ['op', 'version']) }
    case 'relay':
      return {
        op,
        id: bytesIn(map, 'id', SESSION_ID_BYTES),
        to: textIn(map, 'to', NODE_ID_BYTES_MAX) as NodeId,
        ...noOther(map, ['op', 'id', 'to']),
      }
    case 'meet':
      return {
        op,
        id: bytesIn(map, 'id', SESSION_ID_BYTES),
        at: textIn(map, 'at', NODE_ID_BYTES_MAX) as NodeId,
        ...noOther(map, ['op', 'id', 'at']),
      }
    default:
      throw new IntroductionError('an unknown request')
  }
}

/** @throws {IntroductionError} `ERR_RHIZOMORPH_INTRODUCTION` */
export function decodeAnswer(bytes: Uint8Array): IntroductionAnswer {
  const map = mapIn(bytes)
  const { port } = map
  const isHost = ({ length }: string): boolean => length > 0 && length <= HOST_CHARS_MAX
  const isNode = ({ length }: string): boolean => length > 0 && length <= NODE_ID_BYTES_MAX
  const hosts = textsIn(map, 'hosts', isHost)
  if (typeof port !== 'number' || !Number.isInteger(port) || port < 0 || port > 65_535) {
    throw new IntroductionError('an invalid port')
  }
  noOther(map, ['token', 'hosts', 'port', 'webSockets', 'probes', 'spareHosts', 'meetsAt'])
  return {
    ...('token' in map && { token: bytesIn(map, 'token', TOKEN_BYTES) }),
    hosts,
    port,
    ...('webSockets' in map && { webSockets: textsIn(map, 'webSockets', isWebSocketAddress) }),
    ...('probes' in map && { probes: map['probes'] === true }),
    ...('spareHosts' in map && { spareHosts: textsIn(map, 'spareHosts', isHost) }),
    ...('meetsAt' in map && { meetsAt: textsIn(map, 'meetsAt', isNode) as NodeId[] }),
  }
}

type Fields = Readonly<Record<string, unknown>>

function mapIn(bytes: Uint8Array): Fields {
  if (bytes.byteLength > INTRODUCTION_BYTES_MAX) throw new IntroductionError('too long')
  let value: unknown
  try {
    value = decode(bytes, { strict: true, allowIndefinite: false, rejectDuplicateMapKeys: true })
  } catch (cause) {
    throw new IntroductionError('not CBOR', { cause })
  }
  const isMap = typeof value === 'object' && value !== null && !Array.isArray(value)
  if (!isMap || value instanceof Uint8Array) throw new IntroductionError('not a map')
  return value as Fields
}

function noOther(map: Fields, keys: readonly string[]): object {
  const other = Object.keys(map).find((key) => !keys.includes(key))
  if (other !== undefined) throw new IntroductionError('an unknown key')
  return {}
}

function bytesIn(map: Fields, key: string, size: number): Uint8Array {
  const value = map[key]
  if (value instanceof Uint8Array && value.byteLength === size) return Uint8Array.from(value)
  throw new IntroductionError(`${key} must have ${size} bytes`)
}

function versionIn(map: Fields): { readonly version?: number } {
  if (!('version' in map)) return {}
  const { version } = map
  const isOne = typeof version === 'number' && Number.isInteger(version)
  if (isOne && version >= 2 && version <= VERSION_MAX) return { version }
  throw new IntroductionError('an invalid version')
}

function textsIn(map: Fields, key: string, isOne: (text: string) => boolean): string[] {
  const texts = map[key]
  if (!Array.isArray(texts) || texts.length > LINKS_MAX) throw new IntroductionError(`no ${key}`)
  return texts.map((text: unknown) => {
    if (typeof text === 'string' && isOne(text)) return text
    throw new IntroductionError(`an invalid entry in ${key}`)
  })
}

function textIn(map: Fields, key: string, bytesMax: number): string {
  const value = map[key]
  const bytes = typeof value === 'string' ? Buffer.byteLength(value) : 0
  if (typeof value === 'string' && bytes >= 1 && bytes <= bytesMax) return value
  throw new IntroductionError(`${key} must be a text of 1..${bytesMax} bytes`)
}
