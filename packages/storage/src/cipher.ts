/** Block encryption. The owner encrypts, so replicas and their checksums never see plaintext. */
import { createCipheriv, createDecipheriv, hkdfSync } from 'node:crypto'
import { BLOCK_BYTES } from './constants.ts'
import type { VolumeRecord } from './core/record.ts'
import { StorageKeyError } from './errors.ts'

const KEY_BYTES = 64
const CHECK_BYTES = 16
const ALGORITHM = 'aes-256-xts'
const HOLE = Buffer.alloc(BLOCK_BYTES)

/** Derives a subkey. The uid is the salt, so volumes with the same key share no ciphertext. */
function derive(key: Uint8Array, uid: string, purpose: string, bytes: number): Buffer {
  if (!(key instanceof Uint8Array && key.length === KEY_BYTES))
    throw new RangeError(`key must be a Uint8Array of ${KEY_BYTES} random bytes`)
  return Buffer.from(hkdfSync('sha256', key, uid, `mycelium-storage ${purpose}`, bytes))
}

/**
 * Returns the value that identifies a key in the volume's record.
 * @throws {RangeError}
 */
export const keyCheckOf = (key: Uint8Array, uid: string): string =>
  derive(key, uid, 'check', CHECK_BYTES).toString('hex')

/**
 * Returns the XTS key, or undefined if the volume is not encrypted.
 *
 * @throws {StorageKeyError} `key` is missing, wrong, or given for an unencrypted volume
 */
export function blockKeyOf(
  id: string,
  { uid, keyCheck }: VolumeRecord,
  key: Uint8Array | undefined,
): Uint8Array | undefined {
  if (key === undefined) {
    if (keyCheck === undefined) return undefined
    throw new StorageKeyError(id, 'is encrypted, and needs its key')
  }
  if (keyCheck === undefined) throw new StorageKeyError(id, 'is not encrypted, and takes no key')
  if (keyCheckOf(key, uid) !== keyCheck) throw new StorageKeyError(id, 'has another key')
  return derive(key, uid, 'blocks', KEY_BYTES)
}

/** Yields each block with its XTS tweak, which is the little-endian block number. */
function* blocksOf(offset: number, bytes: Uint8Array): Generator<[Uint8Array, Buffer]> {
  const tweak = Buffer.alloc(16)
  for (let at = 0; at < bytes.length; at += BLOCK_BYTES) {
    tweak.writeUIntLE((offset + at) / BLOCK_BYTES, 0, 6)
    yield [bytes.subarray(at, at + BLOCK_BYTES), tweak]
  }
}

/** Encrypts in place. `bytes` holds whole blocks that start at `offset` in the volume. */
export function encrypt(blockKey: Uint8Array, offset: number, bytes: Uint8Array): void {
  for (const [block, tweak] of blocksOf(offset, bytes))
    block.set(createCipheriv(ALGORITHM, blockKey, tweak).update(block))
}

/** Decrypts in place. Stored zeroes stay zeroes, so unwritten and discarded blocks use no space. */
export function decrypt(blockKey: Uint8Array, offset: number, bytes: Uint8Array): void {
  for (const [block, tweak] of blocksOf(offset, bytes)) {
    if (!HOLE.equals(block)) block.set(createDecipheriv(ALGORITHM, blockKey, tweak).update(block))
  }
}
