/**
 * Sums of blocks, and the pages that hold them on disk: a seal, then the sum of each block of a
 * region, u32 in the byte order of the machine.
 */
import { crc32 } from 'node:zlib'
import { BLOCK_BYTES, REGION_BLOCKS } from './constants.ts'

/** Nothing is stored: it reads as zeroes. What a sparse file of sums is made of. */
export const HOLE = 0
/** Zeroes that take room. */
export const ZERO = 1
/** In the place of a sum that was damaged: a block fits it as rarely as any wrong one. */
export const LOST = 0xffff_ffff

/** The seal of a region that was never written to. */
export const UNTOUCHED = 0
/** The seal of sums that say nothing: the blocks may have been written to since. */
export const VOID = 1

const ZEROES = Buffer.alloc(BLOCK_BYTES)

const isZero = (block: Uint8Array): boolean =>
  block[0] === 0 && block[BLOCK_BYTES - 1] === 0 && ZEROES.equals(block)

/** The sum of one block, which hardly any other content has. */
export function sumOf(block: Uint8Array): number {
  if (isZero(block)) return ZERO
  const sum = crc32(block)
  return sum > ZERO ? sum : sum + 2
}

/** Whether a block is what its sum says. */
export function fits(block: Uint8Array, sum: number): boolean {
  return sumOf(block) === (sum === HOLE ? ZERO : sum)
}

/** Seal and sums of one region. */
export type SumPage = Uint32Array

/** What is written when the sums can be relied on: it is that of nothing else. */
export function sealOf(page: SumPage): number {
  const seal = crc32(new Uint8Array(page.buffer, page.byteOffset + 4, REGION_BLOCKS * 4))
  return seal > VOID ? seal : seal + 2
}

/** Whether the sums are what was sealed. */
export function isSealed(page: SumPage): boolean {
  return page[0] === UNTOUCHED ? page.every((sum) => sum === HOLE) : page[0] === sealOf(page)
}
