/**
 * A private key file: "MYCELKEY", the SHA-256 of the rest, and canonical CBOR.
 *
 * A plain file holds `{version, kind, publicKey, seed}`. An encrypted one holds `{version, kind,
 * publicKey, costLog2, salt, nonce, sealed}`. `sealed` is the seed under AES-256-GCM, followed by
 * the tag, and the key is scrypt (RFC 7914; r = 8, p = 1) of the passphrase. All other fields are
 * authenticated as associated data. The checksum distinguishes damage from a wrong passphrase; it
 * does not protect against someone with write access.
 */
import { createHash } from 'node:crypto'
import type { AbortOptions, Random } from '@mycelium/interface'
import { createSystemRandom } from '@mycelium/interface/system'
import { KEY_BYTES } from './constants.ts'
import { Fields } from './core/fields.ts'
import { KeyFileDamagedError, KeyFileForeignError, PassphraseMissingError } from './disk-errors.ts'
import { createSigner } from './ed25519.ts'
import { DocumentError } from './errors.ts'
import {
  COST_LOG2,
  COST_LOG2_MAX,
  COST_LOG2_MIN,
  readSealed,
  seal,
  type Sealed,
  TAG_BYTES,
  unseal,
} from './passphrase.ts'
import { areEqual, decodeCanonical, encodeCanonical } from './wire.ts'

const MAGIC = Buffer.from('MYCELKEY')
const HEADER_BYTES = MAGIC.length + 32
const VERSION = 1
/** A key file has 150 to 300 bytes. */
const KEY_FILE_BYTES_MAX = 1024

export type KeyKind = 'node-key' | 'network-key'
const KINDS: readonly KeyKind[] = ['node-key', 'network-key']

export interface SealKeyInit {
  readonly kind: KeyKind
  /** The 32-byte private key (RFC 8032). */
  readonly seed: Uint8Array
  /** Encrypts the key. 1..1,024 bytes of UTF-8 after NFKC, which makes all keyboards agree. */
  readonly passphrase?: string | undefined
  /**
   * The base-2 logarithm of scrypt's N, 14..20. Each step doubles the time and memory needed to
   * open the file or to guess.
   *
   * @default 17
   */
  readonly costLog2?: number
}

export interface KeyFileInfo {
  readonly kind: KeyKind
  readonly publicKey: Uint8Array
  /** True if the file is encrypted and needs a passphrase. */
  readonly isSealed: boolean
}

export interface OpenedKey extends KeyFileInfo {
  /** The 32-byte private key, which the caller owns. */
  readonly seed: Uint8Array
}

/**
 * Returns the bytes of a key file, encrypted if a passphrase is given.
 *
 * @throws {RangeError} a length or cost is out of bounds
 */
export async function sealKeyFile(
  { random = createSystemRandom() }: { readonly random?: Random },
  { kind, seed, passphrase, costLog2 = COST_LOG2 }: SealKeyInit,
  options: AbortOptions = {},
): Promise<Uint8Array> {
  const { publicKey } = createSigner(seed)
  if (passphrase === undefined) return sealFile({ version: VERSION, kind, publicKey, seed })
  if (!isCost(costLog2)) {
    throw new RangeError(`costLog2: must be ${COST_LOG2_MIN}..${COST_LOG2_MAX} (got ${costLog2})`)
  }
  const open = { version: VERSION, kind, publicKey, costLog2 }
  return sealFile(await seal(seed, open, { passphrase, random }, options))
}

/**
 * Returns the public information in a key file, without needing its passphrase.
 *
 * @throws {KeyFileForeignError}
 * @throws {KeyFileDamagedError}
 */
export function describeKeyFile(bytes: Uint8Array): KeyFileInfo {
  const { kind, publicKey, secret } = readFile(bytes)
  return { kind, publicKey, isSealed: !(secret instanceof Uint8Array) }
}

/**
 * Reads the private key from a key file.
 *
 * @param init - `passphrase` is ignored if the file is not encrypted; see `isSealed`
 * @throws {KeyFileForeignError} it is not a key file, is of another kind, or has a newer version
 * @throws {KeyFileDamagedError}
 * @throws {PassphraseMissingError}
 * @throws {PassphraseWrongError}
 */
export async function openKeyFile(
  bytes: Uint8Array,
  init: { readonly kind: KeyKind; readonly passphrase?: string | undefined },
  options: AbortOptions = {},
): Promise<OpenedKey> {
  const { kind, publicKey, secret } = readFile(bytes)
  if (kind !== init.kind) throw new KeyFileForeignError(`a ${kind}, not a ${init.kind}`)
  const { passphrase } = init
  const isSealed = !(secret instanceof Uint8Array)
  if (isSealed && passphrase === undefined) throw new PassphraseMissingError()
  const seed = isSealed ? await unseal(secret, passphrase as string, options) : secret
  if (!areEqual(createSigner(seed).publicKey, publicKey)) {
    throw new KeyFileDamagedError('its public key is not that of its private key')
  }
  return { kind, publicKey, isSealed, seed }
}

interface KeyFile {
  readonly kind: KeyKind
  readonly publicKey: Uint8Array
  /** The seed, or its encryption. */
  readonly secret: Uint8Array | Sealed
}

function readFile(bytes: Uint8Array): KeyFile {
  const file = Buffer.from(bytes)
  if (file.length < HEADER_BYTES || !file.subarray(0, MAGIC.length).equals(MAGIC)) {
    throw new KeyFileForeignError('it has no Mycelium key header')
  }
  const body = file.subarray(HEADER_BYTES)
  if (!digest(body).equals(file.subarray(MAGIC.length, HEADER_BYTES))) {
    throw new KeyFileDamagedError('its checksum is wrong')
  }
  try {
    const value = decodeCanonical(Uint8Array.from(body), { bytesMax: KEY_FILE_BYTES_MAX })
    return readBody(new Fields('key file', value))
  } catch (cause) {
    if (!(cause instanceof DocumentError)) throw cause
    throw new KeyFileForeignError(cause.message, { cause })
  }
}

function readBody(fields: Fields): KeyFile {
  const version = fields.integer('version', { max: 2 ** 32 })
  if (version !== VERSION) {
    throw new KeyFileForeignError(`a key file of version ${version}, expected ${VERSION}`)
  }
  const kind = fields.oneOf('kind', KINDS)
  const publicKey = fields.bytes('publicKey', KEY_BYTES)
  if (fields.has('seed')) {
    const seed = fields.bytes('seed', KEY_BYTES)
    fields.end()
    return { kind, publicKey, secret: seed }
  }
  const secret = readSealed(fields, { version, kind, publicKey }, KEY_BYTES + TAG_BYTES)
  return { kind, publicKey, secret }
}

function sealFile(fields: Parameters<typeof encodeCanonical>[0]): Uint8Array {
  const body = encodeCanonical(fields)
  return Uint8Array.from(Buffer.concat([MAGIC, digest(body), body]))
}

function digest(body: Uint8Array): Buffer {
  return createHash('sha256').update(body).digest()
}

function isCost(costLog2: number): boolean {
  return Number.isInteger(costLog2) && costLog2 >= COST_LOG2_MIN && costLog2 <= COST_LOG2_MAX
}
