/** Encrypts with AES-256-GCM, under a key that scrypt (RFC 7914; r = 8, p = 1) derives. */
import { createCipheriv, createDecipheriv, scrypt } from 'node:crypto'
import type { AbortOptions, Random } from '@mycelium/interface'
import { concatBytes } from '@mycelium/interface/bytes'
import { KEY_BYTES } from './constants.ts'
import type { Fields } from './core/fields.ts'
import { PassphraseWrongError } from './disk-errors.ts'
import { encodeCanonical } from './wire.ts'

/** The default cost, as OWASP advises: 2^17 x 8 x 128 bytes = 128 MiB, and a third of a second. */
export const COST_LOG2 = 17
/**
 * The cost limits. Below, guessing is cheap; above (1 GiB), a crafted file could exhaust memory.
 */
export const COST_LOG2_MIN = 14
export const COST_LOG2_MAX = 20
const BLOCK_SIZE = 8
const PASSPHRASE_BYTES_MAX = 1024
const SALT_BYTES = 16
const NONCE_BYTES = 12
export const TAG_BYTES = 16

/** The fields of a file that are not secret. They are authenticated as associated data. */
type OpenFields = Readonly<Record<string, string | number | Uint8Array>>

/** The fields of an encrypted file. `sealed` is the encrypted content, followed by the tag. */
export type Sealed = OpenFields & {
  readonly costLog2: number
  readonly salt: Uint8Array
  readonly nonce: Uint8Array
  readonly sealed: Uint8Array
}

export async function seal(
  plain: Uint8Array,
  fields: OpenFields & { readonly costLog2: number },
  { passphrase, random }: { readonly passphrase: string; readonly random: Random },
  options: AbortOptions,
): Promise<Sealed> {
  const open = { ...fields, salt: random.bytes(SALT_BYTES), nonce: random.bytes(NONCE_BYTES) }
  const key = await deriveKey(passphrase, open, options)
  try {
    const cipher = createCipheriv('aes-256-gcm', key, open.nonce).setAAD(encodeCanonical(open))
    return {
      ...open,
      sealed: concatBytes([cipher.update(plain), cipher.final(), cipher.getAuthTag()]),
    }
  } finally {
    key.fill(0)
  }
}

/** Reads the fields that {@link seal} has added to `known`, which must be the last ones. */
export function readSealed(
  fields: Fields,
  known: OpenFields,
  sealedBytes: Parameters<Fields['bytes']>[1],
): Sealed {
  const costLog2 = fields.integer('costLog2', { min: COST_LOG2_MIN, max: COST_LOG2_MAX })
  const salt = fields.bytes('salt', SALT_BYTES)
  const nonce = fields.bytes('nonce', NONCE_BYTES)
  const sealed = fields.bytes('sealed', sealedBytes)
  fields.end()
  return { ...known, costLog2, salt, nonce, sealed }
}

/** @throws {PassphraseWrongError} the passphrase is wrong, or a field was modified */
export async function unseal(
  { sealed, ...open }: Sealed,
  passphrase: string,
  options: AbortOptions,
): Promise<Uint8Array> {
  const key = await deriveKey(passphrase, open, options)
  const decipher = createDecipheriv('aes-256-gcm', key, open.nonce, { authTagLength: TAG_BYTES })
  decipher.setAAD(encodeCanonical(open)).setAuthTag(sealed.subarray(-TAG_BYTES))
  try {
    return concatBytes([decipher.update(sealed.subarray(0, -TAG_BYTES)), decipher.final()])
  } catch (cause) {
    throw new PassphraseWrongError({ cause })
  } finally {
    key.fill(0)
  }
}

/**
 * Derives 32 bytes from a passphrase in the thread pool. The signal is checked only before and
 * after.
 *
 * @throws {RangeError} the passphrase is not 1..1,024 bytes of UTF-8 after NFKC
 */
async function deriveKey(
  passphrase: string,
  { salt, costLog2 }: { readonly salt: Uint8Array; readonly costLog2: number },
  { signal }: AbortOptions,
): Promise<Buffer> {
  const typed = Buffer.from(passphrase.normalize('NFKC'))
  if (typed.length < 1 || typed.length > PASSPHRASE_BYTES_MAX) {
    const what = `1..${PASSPHRASE_BYTES_MAX} bytes (got ${typed.length})`
    throw new RangeError(`passphrase: must have ${what}`)
  }
  signal?.throwIfAborted()
  const cost = 2 ** costLog2
  // Node's default limit is only 32 MiB.
  const maxmem = 2 * 128 * cost * BLOCK_SIZE
  try {
    return await new Promise<Buffer>((resolve, reject) => {
      const parameters = { cost, blockSize: BLOCK_SIZE, parallelization: 1, maxmem }
      scrypt(typed, salt, KEY_BYTES, parameters, (error, key) => {
        if (error !== null) reject(error)
        else resolve(key)
      })
    })
  } finally {
    typed.fill(0)
    signal?.throwIfAborted()
  }
}
