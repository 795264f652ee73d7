/**
 * The handshake messages: canonical CBOR maps, each with a `kind`. A message with an extra, missing
 * or mistyped field is invalid.
 */
import {
  ENVELOPE_BYTES_MAX,
  FOUNDATION_FACTS_MAX,
  ISOLATION_KEYS_MAX,
  KEY_BYTES,
  NONCE_BYTES,
  REASON_CHARS_MAX,
  SERIAL_BYTES,
  SESSION_ID_BYTES,
  SIGNATURE_BYTES,
  WELCOME_PART_BYTES,
  WELCOME_PARTS_MAX,
  WIRE_FRAME_BYTES_MAX,
} from '../constants.ts'
import { DocumentError } from '../errors.ts'
import { encodeCanonical } from '../wire.ts'
import type { CborMap } from '../wire.ts'
import { readDocument } from './fields.ts'
import type { Fields } from './fields.ts'
import type { RefusalReason } from './model.ts'

/** The initiator's purpose in connecting. */
export type HandshakeMode =
  /** Prove membership. */
  | 'member'
  /** Join with a token. */
  | 'join'
  /** Prove membership with an expired or not yet valid certificate, and get a new one. */
  | 'renew'

/** Message 1, from the initiator. */
export interface InitiatorHello {
  readonly kind: 'hello'
  readonly mode: HandshakeMode
  /** The range of compatibility versions that it supports. */
  readonly min: number
  readonly max: number
  readonly nonce: Uint8Array
  /** The token id. Only in mode `join`. */
  readonly token?: Uint8Array
}

/** Message 2, from the responder. */
export interface ResponderHello {
  readonly kind: 'welcome-hello'
  readonly min: number
  readonly max: number
  /** The highest version that both support. */
  readonly version: number
  readonly nonce: Uint8Array
}

/** Messages 3 and 4: proof of an isolation key or of a token's secret. */
export interface Proof {
  readonly kind: 'proof'
  readonly macs: readonly Uint8Array[]
}

/** The facts that the sender's certificate depends on. Any number of these may precede a claim. */
export interface Foundations {
  readonly kind: 'foundations'
  readonly facts: readonly Uint8Array[]
}

/** Messages 5 and 6: the sender's certificate and its view of the network. */
export interface Claim {
  readonly kind: 'claim'
  readonly genesis: Uint8Array
  /** The number of network key rotations that the sender knows. */
  readonly rotations: number
  /** The hash of those rotations' new keys. See `keyChainHash`. */
  readonly chain: Uint8Array
  /** The certificate's envelope, or empty if there is none. */
  readonly certificate: Uint8Array
  readonly signature: Uint8Array
}

/** Message 7: all checks passed. */
export interface Accept {
  readonly kind: 'accept'
  readonly session: Uint8Array
}

/** A refusal. It can replace any message, and ends the handshake. */
export interface Refused {
  readonly kind: 'refused'
  /** Sent only to a peer that has proved the network, or for a version mismatch. */
  readonly reason?: string
}

/** A fragment of the welcome that a joining or renewing node receives. */
export interface WelcomePart {
  readonly kind: 'welcome'
  readonly index: number
  readonly count: number
  readonly data: Uint8Array
}

export type HandshakeMessage =
  | InitiatorHello
  | ResponderHello
  | Proof
  | Foundations
  | Claim
  | Accept
  | Refused
  | WelcomePart

const MODES = ['member', 'join', 'renew'] as const satisfies readonly HandshakeMode[]
const KINDS = [
  'hello',
  'welcome-hello',
  'proof',
  'foundations',
  'claim',
  'accept',
  'refused',
  'welcome',
] as const
const U32_MAX = 0xffff_ffff

/** Encodes a message as the content of one frame. */
export function encodeMessage(message: HandshakeMessage): Uint8Array {
  return encodeCanonical({ ...message } satisfies CborMap)
}

/** Decodes a frame. Returns `undefined` if it is not a valid message. */
export function decodeMessage(frame: Uint8Array): HandshakeMessage | undefined {
  try {
    return readDocument('message', { bytes: frame, bytesMax: WIRE_FRAME_BYTES_MAX }, readMessage)
  } catch (error) {
    // The details are of no use, because the peer is not told.
    if (error instanceof DocumentError) return undefined
    throw error
  }
}

function readMessage(fields: Fields): HandshakeMessage {
  const kind = fields.oneOf('kind', KINDS)
  switch (kind) {
    case 'hello':
      return readInitiatorHello(fields)
    case 'welcome-hello':
      return {
        kind,
        ...readVersions(fields),
        version: fields.integer('version', { max: U32_MAX }),
        nonce: fields.bytes('nonce', NONCE_BYTES),
      }
    case 'proof':
      return { kind, macs: readMacs(fields) }
    case 'foundations':
      return { kind, facts: readFacts(fields) }
    case 'claim':
      return {
        kind,
        genesis: fields.bytes('genesis', KEY_BYTES),
        rotations: fields.integer('rotations', { max: U32_MAX }),
        chain: fields.bytes('chain', KEY_BYTES),
        certificate: fields.bytes('certificate', { max: ENVELOPE_BYTES_MAX }),
        signature: fields.bytes('signature', SIGNATURE_BYTES),
      }
    case 'accept':
      return { kind, session: fields.bytes('session', SESSION_ID_BYTES) }
    case 'refused':
      if (!fields.has('reason')) return { kind }
      return { kind, reason: fields.text('reason', { max: REASON_CHARS_MAX }) }
    case 'welcome':
      return readWelcomePart(fields)
  }
}

function readInitiatorHello(fields: Fields): InitiatorHello {
  const mode = fields.oneOf('mode', MODES)
  return {
    kind: 'hello',
    mode,
    ...readVersions(fields),
    nonce: fields.bytes('nonce', NONCE_BYTES),
    ...(mode === 'join' && { token: fields.bytes('token', SERIAL_BYTES) }),
  }
}

function readVersions(fields: Fields): { min: number; max: number } {
  const max = fields.integer('max', { max: U32_MAX })
  return { min: fields.integer('min', { max }), max }
}

function readMacs(fields: Fields): readonly Uint8Array[] {
  return fields.list('macs', { min: 1, max: ISOLATION_KEYS_MAX }).map((mac) => {
    if (mac instanceof Uint8Array && mac.byteLength === KEY_BYTES) return mac
    throw new DocumentError('message: a proof is not of 32 bytes')
  })
}

function readFacts(fields: Fields): readonly Uint8Array[] {
  return fields.list('facts', { min: 1, max: FOUNDATION_FACTS_MAX }).map((fact) => {
    if (fact instanceof Uint8Array && fact.byteLength <= ENVELOPE_BYTES_MAX) return fact
    throw new DocumentError('message: a fact is not a byte string')
  })
}

function readWelcomePart(fields: Fields): WelcomePart {
  const count = fields.integer('count', { min: 1, max: WELCOME_PARTS_MAX })
  return {
    kind: 'welcome',
    index: fields.integer('index', { max: count - 1 }),
    count,
    data: fields.bytes('data', { min: 1, max: WELCOME_PART_BYTES }),
  }
}

/** The reasons accepted from a peer, so that it cannot inject its own text into our log. */
const REASONS: Readonly<Record<RefusalReason, true>> = {
  malformed: true,
  timeout: true,
  busy: true,
  incompatible: true,
  'wrong-network': true,
  'certificate-missing': true,
  'certificate-invalid': true,
  'certificate-of-another': true,
  'certificate-expired': true,
  'certificate-not-yet-valid': true,
  revoked: true,
  'no-possession': true,
  'stale-key-chain': true,
  distrusted: true,
  'token-unknown': true,
  'token-expired': true,
  'token-used': true,
  'token-proof': true,
  slowed: true,
}

/** Returns the reason that a peer sent, if it is a known one. */
export function refusalReasonOf(text: string | undefined): RefusalReason | undefined {
  return text !== undefined && Object.hasOwn(REASONS, text) ? (text as RefusalReason) : undefined
}
