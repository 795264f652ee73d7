/**
 * Block checksums and their pages on disk. A page holds a seal (a checksum of the page) and then
 * the checksum of each block of a region, all as u32 in the machine's byte order.
 */
import { crc32 } from 'node:zlib'
import { BLOCK_BYTES, REGION_BLOCKS } from './constants.ts'

/**
 * The checksum of an unallocated block, which reads as zeroes. A sparse `sums` file holds these.
 */
export const HOLE = 0
/** The checksum of an allocated block of zeroes. */
export const ZERO = 1
/** Replaces a damaged checksum. A block matches it as rarely as any other wrong checksum. */
export const LOST = 0xffff_ffff

/** The seal of a region that was never written. */
export const UNTOUCHED = 0
/** The seal of a dirty region, whose checksums on disk may be out of date. */
export const DIRTY = 1

const ZEROES = Buffer.alloc(BLOCK_BYTES)

const isZero = (block: Uint8Array): boolean =>
  block[0] === 0 && block[BLOCK_BYTES - 1] === 0 && ZEROES.equals(block)

/** Returns a block's checksum: its CRC-32, adjusted to avoid `HOLE` and `ZERO`. */
export function sumOf(block: Uint8Array): number {
  if (isZero(block)) return ZERO
  const sum = crc32(block)
  return sum > ZERO ? sum : sum + 2
}

/** Returns true if a block matches its checksum. */
export function matchesSum(block: Uint8Array, sum: number): boolean {
  return sumOf(block) === (sum === HOLE ? ZERO : sum)
}

/** The seal and checksums of one region. */
export type SumPage = Uint32Array

/**
 * Returns the seal that marks a page's checksums as valid: their CRC-32, never a reserved value.
 */
export function sealOf(page: SumPage): number {
  const seal = crc32(new Uint8Array(page.buffer, page.byteOffset + 4, REGION_BLOCKS * 4))
  return seal > DIRTY ? seal : seal + 2
}

/** Returns true if a page's checksums match its seal. */
export function isSealed(page: SumPage): boolean {
  return page[0] === UNTOUCHED ? page.every((sum) => sum === HOLE) : page[0] === sealOf(page)
}
