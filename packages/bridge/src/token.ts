/**
 * The token of an invitation: `mycbridge1_`, and then in base64url a checksum (the first 4 bytes of
 * the SHA-256 of the rest), a temporary key (32), the inviter's fingerprint (32), the expiry (u48,
 * big-endian) and the addresses. Each address is a port (u16), a length (u8) and a host.
 */
import { createHash } from 'node:crypto'
import { checkRange, type UnixMs } from '@mycelium/interface'
import { checkReleasedOptions } from '@mycelium/interface/arguments'
import { type BridgeAddress, checkAddresses } from './addresses.ts'
import { KEY_BYTES } from './constants.ts'
import { BridgeTokenError } from './errors.ts'
import { createBridgeKey, fingerprintOfKey } from './keys.ts'

const PREFIX = 'mycbridge1_'
const CHECKSUM_BYTES = 4
const EXPIRY_AT: number = KEY_BYTES + 32
const EXPIRY_BYTES = 6
/** The longest text that is read. A token with 16 of the longest names has 5,600 characters. */
const TOKEN_LENGTH_MAX = 16_384

/** What the inviting side stores until the token is used. It is not secret. */
export interface Invitation {
  /** The fingerprint of the token's temporary key. */
  readonly fingerprint: string
  readonly expiresAt: UnixMs
}

export interface InvitationInit {
  /** The inviting side's key for this bridge. Only its fingerprint enters the token. */
  readonly key: Uint8Array
  /** Where the other side reaches this one: 1 to 16 addresses, which are all tried. */
  readonly addresses: readonly BridgeAddress[]
  readonly expiresAt: UnixMs
}

/** The public contents of a token. */
export interface TokenContents {
  readonly addresses: readonly BridgeAddress[]
  /** The fingerprint of the inviting side's key. */
  readonly fingerprint: string
  readonly expiresAt: UnixMs
}

/**
 * Creates a single-use token. Whoever uses it first becomes the other side of the bridge, so it is
 * a secret until then.
 *
 * @throws {RangeError} the key, the expiry or the number of addresses is out of range
 * @throws {TypeError} an address is malformed
 */
export function createInvitation(init: InvitationInit): {
  readonly token: string
  readonly invitation: Invitation
} {
  checkReleasedOptions('createInvitation', init, {
    key: 'bytes',
    addresses: 'array',
    expiresAt: 'number',
  })
  const { key, addresses, expiresAt } = init
  checkAddresses(addresses)
  checkRange('expiresAt', expiresAt, [0, 2 ** (8 * EXPIRY_BYTES) - 1])
  const temporaryKey = createBridgeKey()
  const expiry = Buffer.alloc(EXPIRY_BYTES)
  expiry.writeUIntBE(expiresAt, 0, EXPIRY_BYTES)
  const body = Buffer.concat([
    temporaryKey,
    Buffer.from(fingerprintOfKey(key), 'hex'),
    expiry,
    ...addresses.flatMap(({ host, port }) => [
      Buffer.of(port >> 8, port & 0xff, host.length),
      Buffer.from(host, 'latin1'),
    ]),
  ])
  return {
    token: PREFIX + Buffer.concat([checksumOf(body), body]).toString('base64url'),
    invitation: { fingerprint: fingerprintOfKey(temporaryKey), expiresAt },
  }
}

/**
 * Returns what a token says, without its secret. White space, line breaks, a byte order mark and
 * quotes are ignored, because mail programs and editors add them.
 *
 * @throws {BridgeTokenError} `ERR_BRIDGE_TOKEN`
 */
export function readToken(token: string): TokenContents {
  return decodeToken(token).contents
}

/** Like {@link readToken}, but also returns the temporary key. */
export function decodeToken(text: string): {
  readonly contents: TokenContents
  readonly temporaryKey: Uint8Array
} {
  if (text.length > TOKEN_LENGTH_MAX) {
    throw new BridgeTokenError(`it has more than ${TOKEN_LENGTH_MAX} characters`)
  }
  const token = text.replaceAll(/[\s"'`‘’“”]/g, '')
  if (token === '') throw new BridgeTokenError('it is empty')
  // A phone's keyboard capitalizes the first letter.
  if (token.slice(0, PREFIX.length).toLowerCase() !== PREFIX) {
    throw new BridgeTokenError(`it does not begin with ${PREFIX}`)
  }
  const bytes = Buffer.from(token.slice(PREFIX.length), 'base64url')
  const body = bytes.subarray(CHECKSUM_BYTES)
  if (!checksumOf(body).equals(bytes.subarray(0, CHECKSUM_BYTES))) {
    throw new BridgeTokenError('it is incomplete or was changed; copy it again')
  }
  try {
    const contents = {
      addresses: decodeAddresses(body.subarray(EXPIRY_AT + EXPIRY_BYTES)),
      fingerprint: body.toString('hex', KEY_BYTES, EXPIRY_AT),
      expiresAt: body.readUIntBE(EXPIRY_AT, EXPIRY_BYTES),
    }
    return { contents, temporaryKey: body.subarray(0, KEY_BYTES) }
  } catch (cause) {
    throw new BridgeTokenError('its addresses are malformed', { cause })
  }
}

function decodeAddresses(bytes: Buffer): readonly BridgeAddress[] {
  const addresses: BridgeAddress[] = []
  for (let at = 0; at < bytes.length;) {
    const end = at + 3 + bytes.readUInt8(at + 2)
    addresses.push({ host: bytes.toString('latin1', at + 3, end), port: bytes.readUInt16BE(at) })
    at = end
  }
  checkAddresses(addresses)
  return addresses
}

function checksumOf(body: Uint8Array): Buffer {
  return createHash('sha256').update(body).digest().subarray(0, CHECKSUM_BYTES)
}
