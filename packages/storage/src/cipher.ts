/** Owners encrypt, so that copies, their disks and their sums never see what a volume holds. */
import { createCipheriv, createDecipheriv, hkdfSync } from 'node:crypto'
import { BLOCK_BYTES } from './constants.ts'
import type { VolumeRecord } from './core/record.ts'
import { StorageKeyError } from './errors.ts'

const KEY_BYTES = 64
const CHECK_BYTES = 16
const ALGORITHM = 'aes-256-xts'
const HOLE = Buffer.alloc(BLOCK_BYTES)

/** With the uid in it, volumes that were given one key share no ciphertext. */
function derive(key: Uint8Array, uid: string, purpose: string, bytes: number): Buffer {
  if (!(key instanceof Uint8Array && key.length === KEY_BYTES))
    throw new RangeError(`key must be a Uint8Array of ${KEY_BYTES} random bytes`)
  return Buffer.from(hkdfSync('sha256', key, uid, `mycelium-storage ${purpose}`, bytes))
}

/** @throws {RangeError} */
export const keyCheckOf = (key: Uint8Array, uid: string): string =>
  derive(key, uid, 'check', CHECK_BYTES).toString('hex')

/**
 * The key of XTS; none for a volume that is not encrypted.
 *
 * @throws {StorageKeyError} `key` is missing, is another, or was not asked for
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

/** The tweak is the number of the block, little-endian. */
function* blocksOf(offset: number, bytes: Uint8Array): Generator<[Uint8Array, Buffer]> {
  const tweak = Buffer.alloc(16)
  for (let at = 0; at < bytes.length; at += BLOCK_BYTES) {
    tweak.writeUIntLE((offset + at) / BLOCK_BYTES, 0, 6)
    yield [bytes.subarray(at, at + BLOCK_BYTES), tweak]
  }
}

/** In place; `bytes` are whole blocks that begin at `offset` of the volume. */
export function encrypt(blockKey: Uint8Array, offset: number, bytes: Uint8Array): void {
  for (const [block, tweak] of blocksOf(offset, bytes))
    block.set(createCipheriv(ALGORITHM, blockKey, tweak).update(block))
}

/** In place. Stored zeroes stay zeroes: what was never written, or was discarded, takes no room. */
export function decrypt(blockKey: Uint8Array, offset: number, bytes: Uint8Array): void {
  for (const [block, tweak] of blocksOf(offset, bytes)) {
    if (!HOLE.equals(block)) block.set(createDecipheriv(ALGORITHM, blockKey, tweak).update(block))
  }
}
