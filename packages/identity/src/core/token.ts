/**
 * Join tokens, which `mycelium token create` prints and a new node presents once to be admitted.
 */
import type { NodeId } from '@mycelium/interface'
import { concatBytes } from '@mycelium/interface/bytes'
import {
  ADDRESS_CHARS_MAX,
  ISSUER_ADDRESSES_MAX,
  LABEL_CHARS_MAX,
  SERIAL_BYTES,
  TOKEN_CHARS_MAX,
  TOKEN_ISSUERS_MAX,
  TOKEN_SECRET_BYTES,
} from '../constants.ts'
import { DocumentError, NodeIdError, TokenError } from '../errors.ts'
import { bytesOfText, encodeCanonical, textOf } from '../wire.ts'
import { readDocument, readFields, type Fields } from './fields.ts'
import { parseNetworkId, publicKeyOf } from './ids.ts'
import type { Crypto, JoinToken, UnixSeconds } from './model.ts'

/** The prefix of a version 1 token. The text is safe in a URL and in a shell. */
const PREFIX = 'myc1_'
const ALPHABET = /^[A-Za-z0-9_-]*$/

/**
 * Encodes a token as text.
 *
 * @throws {DocumentError} `ERR_IDENTITY_DOCUMENT`: a field is out of bounds
 * @throws {RangeError} `token` has so many addresses that its text would be too long
 */
export function encodeToken(token: JoinToken): string {
  const body = encodeCanonical({
    network: token.network,
    tokenId: token.tokenId,
    secret: token.secret,
    expiresAt: token.expiresAt,
    issuers: token.issuers.map(({ node, addresses }) => ({ node, addresses })),
  })
  const text = PREFIX + textOf(body, 'base64url')
  if (text.length > TOKEN_CHARS_MAX) {
    throw new RangeError(`token: ${text.length} characters, ${TOKEN_CHARS_MAX} are allowed`)
  }
  readToken(body)
  return text
}

/**
 * Decodes a token. White space is ignored, including line breaks added by mail or a terminal. The
 * caller checks its expiry and its network.
 *
 * @throws {TokenError} `ERR_IDENTITY_TOKEN`. The message never quotes the token.
 */
export function decodeToken(text: string): JoinToken {
  if (text.length > 2 * TOKEN_CHARS_MAX) throw new TokenError('the token is too long')
  const compact = text.replaceAll(/\s/g, '')
  if (compact === '') throw new TokenError('there is no token')
  if (!compact.startsWith(PREFIX)) {
    throw new TokenError(
      `the token does not begin with ${PREFIX}: it is not a token, or is truncated`,
    )
  }
  if (compact.length > TOKEN_CHARS_MAX) throw new TokenError('the token is too long')
  const code = compact.slice(PREFIX.length)
  if (!ALPHABET.test(code)) {
    throw new TokenError('the token has invalid characters: it was damaged')
  }
  const body = bytesOfText(code, 'base64url', TOKEN_CHARS_MAX)
  try {
    if (body !== undefined) return readToken(body)
  } catch (error) {
    if (!(error instanceof DocumentError)) throw error
  }
  // The cause is omitted, because it may quote the secret.
  throw new TokenError('the token is truncated or damaged: copy all of it')
}

function readToken(body: Uint8Array): JoinToken {
  return readDocument('token', { bytes: body, bytesMax: TOKEN_CHARS_MAX }, (fields) => ({
    network: parseNetworkId(fields.text('network', { max: LABEL_CHARS_MAX })),
    tokenId: fields.bytes('tokenId', SERIAL_BYTES),
    secret: fields.bytes('secret', TOKEN_SECRET_BYTES),
    expiresAt: fields.integer('expiresAt', { max: Number.MAX_SAFE_INTEGER }),
    issuers: fields
      .list('issuers', { min: 1, max: TOKEN_ISSUERS_MAX })
      .map((issuer) => readFields('token, issuers', issuer, readIssuer)),
  }))
}

function readIssuer(fields: Fields): JoinToken['issuers'][number] {
  const node = fields.text('node', { max: LABEL_CHARS_MAX })
  try {
    publicKeyOf(node)
  } catch (error) {
    if (!(error instanceof NodeIdError)) throw error
    throw new DocumentError(`token, issuers: ${error.message}`)
  }
  const addresses = fields.list('addresses', { max: ISSUER_ADDRESSES_MAX }).map((address) => {
    if (typeof address === 'string' && address !== '' && address.length <= ADDRESS_CHARS_MAX) {
      return address
    }
    throw new DocumentError('token, issuers: an address is not a short text')
  })
  return { node: node as NodeId, addresses }
}

/** Returns true if a token has expired. The issuer's clock has the final say. */
export const isTokenExpired = (
  { expiresAt }: Pick<JoinToken, 'expiresAt'>,
  now: UnixSeconds,
): boolean => now >= expiresAt

/**
 * Returns the SHA-256 of `mycelium/token/1` and the secret. It is the key of the joiner's proof,
 * and the only form in which the issuer stores the secret.
 */
export function tokenKeyOf(crypto: Pick<Crypto, 'sha256'>, secret: Uint8Array): Uint8Array {
  return crypto.sha256(concatBytes([new TextEncoder().encode('mycelium/token/1'), secret]))
}
