/**
 * The protocol of a bridge, version 1. The dialing side opens every channel.
 *
 * - On {@link PURPOSES.pair} it sends the fingerprint of its key as text, and gets one byte: the
 *   index of a {@link PairingResult}.
 * - The other two channels carry streams, one channel for each direction. A stream's label is its
 *   ID, a space and the name of an export.
 * - The stream with the label {@link OFFERS_LABEL} carries lines of JSON back to its opener. Each
 *   line is the whole list of exports. Readers ignore fields that they do not know.
 */
import { EXPORTS_MAX } from './constants.ts'
import { BridgeProtocolError } from './errors.ts'

/** The only purposes that the listening side accepts. */
export const PURPOSES = {
  pair: 'bridge/1/pair',
  toListener: 'bridge/1/to-listener',
  toDialer: 'bridge/1/to-dialer',
} as const

export const PAIRING_RESULTS = ['paired', 'used', 'expired', 'failed'] as const
export type PairingResult = (typeof PAIRING_RESULTS)[number]

export const OFFERS_LABEL = 'exports'
export const STREAM_ID_BYTES = 8

const NAME = /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/
const STREAM_LABEL = /^([0-9a-f]{16}) (\S+)$/

/** An export, as the other side sees it. */
export interface BridgeOffer {
  readonly name: string
  /** What the service speaks, such as `tcp`. The two sides agree on the meaning. */
  readonly type: string
  /** The port that the exporting side suggests for it. */
  readonly port?: number
  readonly isHealthy: boolean
  /** False if only its name and health are shared. */
  readonly isConnectable: boolean
}

/** Tells whether a value is a DNS label in lower case, as the name and type of an export are. */
export function isName(value: unknown): value is string {
  return typeof value === 'string' && NAME.test(value)
}

export function isPort(value: unknown): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= 1 && value <= 65_535
}

export function isFingerprint(value: string): boolean {
  return /^[0-9a-f]{64}$/.test(value)
}

/** The identity of a stream, which is the same on both sides. */
export interface StreamName {
  /** 16 hexadecimal digits, chosen by the side that opens the stream. */
  readonly id: string
  /** The name of the export. */
  readonly name: string
}

export function encodeStreamLabel({ id, name }: StreamName): string {
  return `${id} ${name}`
}

/** Returns `undefined` for a malformed label, so that no text of a peer's choice reaches a log. */
export function decodeStreamLabel(label: string): StreamName | undefined {
  const [, id, name] = STREAM_LABEL.exec(label) ?? []
  return id !== undefined && isName(name) ? { id, name } : undefined
}

export function encodeOffers(offers: readonly BridgeOffer[]): string {
  return `${JSON.stringify(offers)}\n`
}

/**
 * Decodes one line of the list of exports.
 *
 * @throws {BridgeProtocolError} `ERR_BRIDGE_PROTOCOL`
 */
export function decodeOffers(line: string): readonly BridgeOffer[] {
  let list: unknown
  try {
    list = JSON.parse(line)
  } catch {
    // The parser's message is left out, because it quotes the peer's text.
    throw new BridgeProtocolError('a list of exports that is not JSON')
  }
  if (!Array.isArray(list) || list.length > EXPORTS_MAX) {
    throw new BridgeProtocolError(`something other than a list of at most ${EXPORTS_MAX} exports`)
  }
  const offers = list.map(decodeOffer)
  if (new Set(offers.map(({ name }) => name)).size < offers.length) {
    throw new BridgeProtocolError('two exports with the same name')
  }
  return offers
}

function decodeOffer(entry: unknown): BridgeOffer {
  const { name, type, port, isHealthy, isConnectable } = (entry ?? {}) as Record<string, unknown>
  const hasFlags = typeof isHealthy === 'boolean' && typeof isConnectable === 'boolean'
  if (!isName(name) || !isName(type) || !hasFlags || !(port === undefined || isPort(port))) {
    throw new BridgeProtocolError('a malformed export')
  }
  return { name, type, ...(port !== undefined && { port }), isHealthy, isConnectable }
}
