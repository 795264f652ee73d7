/**
 * CPace, a password-authenticated key exchange (draft-irtf-cfrg-cpace), with ristretto255 and
 * SHA-512 in the initiator-responder setting. An eavesdropper learns nothing about the password,
 * and an active attacker can test one password per run.
 */
import { createHash } from 'node:crypto'
import { ristretto255, ristretto255_hasher } from '@noble/curves/ed25519.js'
import { bytesToNumberLE } from '@noble/curves/utils.js'

/** The domain separation identifier of the group. */
const DSI = 'CPaceRistretto255'
/** The input block size of SHA-512. */
const BLOCK_BYTES = 128
const SCALAR_BITS = 252

export interface CpaceInit {
  readonly isInitiator: boolean
  /** PRS in the specification. */
  readonly password: Uint8Array
  /** CI in the specification. Both sides must use the same. */
  readonly channel: Uint8Array
  /** sid in the specification. Both sides must use the same. */
  readonly session: Uint8Array
  /** 32 secret random bytes, which must not be used again. */
  readonly entropy: Uint8Array
  /** ADa and ADb in the specification. @default both empty */
  readonly associated?: readonly [initiator: Uint8Array, responder: Uint8Array]
}

export interface Cpace {
  /** The public share to send to the other side. */
  readonly share: Uint8Array
  /**
   * Returns the 64-byte session key (ISK), or `undefined` if the other side's share is invalid. The
   * two keys are equal only if the passwords are, so the caller must confirm the key.
   */
  finish(theirs: Uint8Array): Uint8Array | undefined
}

export function startCpace(init: CpaceInit): Cpace {
  const { isInitiator, session, associated = [Buffer.of(), Buffer.of()] } = init
  const scalar = BigInt.asUintN(SCALAR_BITS, bytesToNumberLE(init.entropy))
  const share = generatorOf(init).multiply(scalar).toBytes()
  return {
    share,
    finish: (theirs) => {
      const secret = sharedPointOf(scalar, theirs)
      if (secret === undefined) return undefined
      const [first, second] = isInitiator ? [share, theirs] : [theirs, share]
      const transcript = [first, associated[0], second, associated[1]]
      return sha512(withLengths(Buffer.from(`${DSI}_ISK`), session, secret, ...transcript))
    },
  }
}

function generatorOf({ password, channel, session }: CpaceInit) {
  const dsi = Buffer.from(DSI)
  const padding = new Uint8Array(Math.max(0, BLOCK_BYTES - withLengths(dsi, password).length - 1))
  const hash = sha512(withLengths(dsi, password, padding, channel, session))
  // SAFETY: the method is optional in noble's type, but ristretto255 has it (RFC 9496, 4.3.4).
  return ristretto255_hasher.deriveToCurve!(hash)
}

/** Returns `undefined` for an invalid encoding, and for the identity, which needs no password. */
function sharedPointOf(scalar: bigint, share: Uint8Array): Uint8Array | undefined {
  try {
    const point = ristretto255.Point.fromBytes(share).multiply(scalar)
    return point.is0() ? undefined : point.toBytes()
  } catch {
    return undefined
  }
}

/** Concatenates byte strings, each after its length in LEB128: `lv_cat` in the specification. */
function withLengths(...parts: readonly Uint8Array[]): Uint8Array {
  return Buffer.concat(parts.flatMap((part) => [Buffer.from(leb128(part.length)), part]))
}

function leb128(value: number): number[] {
  return value < 0x80 ? [value] : [0x80 | (value & 0x7f), ...leb128(value >>> 7)]
}

function sha512(bytes: Uint8Array): Uint8Array {
  return createHash('sha512').update(bytes).digest()
}
