import assert from 'node:assert/strict'
import type { ComplianceCase } from '../base.ts'
import type { BlockVolume } from '../block-volume.ts'
import { type BlockVolumeSetup, VOLUME_BLOCKS_MIN } from './block-volume-setup.ts'

/** Creates a case that passes the setup to `body` and disposes of it afterwards. */
export function volumeCase(
  name: string,
  body: (setup: BlockVolumeSetup) => Promise<void>,
): ComplianceCase<BlockVolumeSetup> {
  return {
    name,
    run: async (make) => {
      await using setup = await make()
      const { sizeBytes, blockBytes } = setup.volume
      assert.ok(sizeBytes >= VOLUME_BLOCKS_MIN * blockBytes, 'the volume is too small')
      await body(setup)
    },
  }
}

/**
 * Returns `count` blocks of test data, which depend on `tag` (1 to 255) and on the position, even
 * if a block is one byte. No byte is zero.
 */
export function blocksOf({ blockBytes }: BlockVolume, tag: number, count = 1): Uint8Array {
  const bytes = new Uint8Array(count * blockBytes)
  // 37 and 255 are coprime, so each tag has a different first byte.
  for (let at = 0; at < bytes.length; at++) bytes[at] = 1 + ((tag * 37 + at) % 255)
  return bytes
}

/** Reads `count` blocks, starting at block number `first`. */
export async function readBlocks(
  volume: BlockVolume,
  first: number,
  count = 1,
): Promise<Uint8Array> {
  // Bytes that the read leaves untouched must not look like zeroes.
  const target = new Uint8Array(count * volume.blockBytes).fill(0xdd)
  await volume.read(first * volume.blockBytes, target)
  return target
}

/** Asserts that two buffers are equal, without printing megabytes on failure. */
export function assertSame(actual: Uint8Array, expected: Uint8Array, what: string): void {
  if (Buffer.compare(actual, expected) === 0) return
  const at = actual.findIndex((byte, index) => byte !== expected[index])
  assert.fail(`${what}: byte ${at} is ${actual[at]}, not ${expected[at]}`)
}

/** Asserts that blocks match {@link blocksOf}, or are zero if `tag` is 0. */
export async function expectBlocks(
  volume: BlockVolume,
  first: number,
  tag: number,
  count = 1,
): Promise<void> {
  const { blockBytes } = volume
  const expected = tag === 0 ? new Uint8Array(count * blockBytes) : blocksOf(volume, tag, count)
  assertSame(await readBlocks(volume, first, count), expected, `blocks ${first}, ${count}`)
}
