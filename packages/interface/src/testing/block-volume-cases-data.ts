import assert from 'node:assert/strict'
import type { ComplianceCase } from '../base.ts'
import type { BlockVolume } from '../block-volume.ts'
import { VOLUME_EXTENTS_MAX, VOLUME_OPERATIONS_MAX } from '../constants.ts'
import { assertSame, blocksOf, expectBlocks, readBlocks, volumeCase } from './block-volume-kit.ts'
import type { BlockVolumeSetup } from './block-volume-setup.ts'
import { range } from './bulk-channel-kit.ts'

/** Returns all operations that take a range. */
function rangeOperations(
  volume: BlockVolume,
): Readonly<Record<string, (offset: number, length: number) => Promise<unknown>>> {
  return {
    read: (offset, length) => volume.read(offset, new Uint8Array(length)),
    write: (offset, length) => volume.write(offset, new Uint8Array(length)),
    writeZeroes: (offset, length) => volume.writeZeroes(offset, length),
    discard: (offset, length) => volume.discard(offset, length),
    extents: (offset, length) => volume.extents(offset, length),
  }
}

const ranges = [
  volumeCase('whole blocks inside the volume, or a RangeError', async ({ volume }) => {
    const { blockBytes, sizeBytes } = volume
    assert.ok(Number.isSafeInteger(Math.log2(blockBytes)), `blockBytes is ${blockBytes}`)
    assert.equal(sizeBytes % blockBytes, 0)
    const last = sizeBytes - blockBytes
    for (const [name, run] of Object.entries(rangeOperations(volume))) {
      await run(last, blockBytes)
      await run(0, 0)
      await run(sizeBytes, 0)
      const wrong: (readonly [number, number])[] = [
        [last, 2 * blockBytes],
        [sizeBytes, blockBytes],
        [-blockBytes, blockBytes],
        [Number.NaN, blockBytes],
      ]
      if (blockBytes > 1) wrong.push([1, blockBytes], [0, blockBytes - 1])
      for (const [offset, length] of wrong) {
        await assert.rejects(run(offset, length), RangeError, `${name} ${offset} ${length}`)
      }
    }
  }),
  volumeCase('it grows, while open, by zeroes; it never shrinks', async ({ volume }) => {
    const { sizeBytes, blockBytes } = volume
    const last = sizeBytes / blockBytes - 1
    await volume.write(last * blockBytes, blocksOf(volume, 1))
    await volume.resize(sizeBytes + 3 * blockBytes)
    assert.equal(volume.sizeBytes, sizeBytes + 3 * blockBytes)
    await expectBlocks(volume, last, 1)
    await expectBlocks(volume, last + 1, 0, 3)
    await volume.write((last + 2) * blockBytes, blocksOf(volume, 2, 2))
    await expectBlocks(volume, last + 2, 2, 2)
    await volume.resize(volume.sizeBytes)
    for (const size of [sizeBytes, volume.sizeBytes + 0.5, Number.NaN]) {
      await assert.rejects(volume.resize(size), RangeError, `${size}`)
    }
    assert.equal(volume.sizeBytes, sizeBytes + 3 * blockBytes)
  }),
]

const contents = [
  volumeCase('what was written is read, and nothing beside it changes', async ({ volume }) => {
    const { blockBytes } = volume
    await expectBlocks(volume, 0, 0, 64)
    await volume.write(0, blocksOf(volume, 1, 64))
    for (const [tag, first, count] of [
      [2, 3, 1],
      [3, 10, 20],
      [4, 15, 2],
    ] as const) {
      await volume.write(first * blockBytes, blocksOf(volume, tag, count))
    }
    const expected = blocksOf(volume, 1, 64)
    expected.set(blocksOf(volume, 2), 3 * blockBytes)
    expected.set(blocksOf(volume, 3, 20), 10 * blockBytes)
    expected.set(blocksOf(volume, 4, 2), 15 * blockBytes)
    assertSame(await readBlocks(volume, 0, 64), expected, 'all')
  }),
  volumeCase('several parts are written as one', async ({ volume }) => {
    const bytes = blocksOf(volume, 1, 4)
    const cuts = [0, 1, 1, volume.blockBytes + 7, 3 * volume.blockBytes, bytes.length]
    const parts = range(0, cuts.length - 1).map((at) => bytes.subarray(cuts[at], cuts[at + 1]))
    await volume.write(volume.blockBytes, parts)
    await volume.write(8 * volume.blockBytes, parts.values())
    await expectBlocks(volume, 1, 1, 4)
    await expectBlocks(volume, 8, 1, 4)
    const short = [bytes.subarray(0, volume.blockBytes), bytes.subarray(0, 1)]
    await assert.rejects(volume.write(0, short), RangeError)
  }),
  volumeCase('buffers are the caller’s again when the promise settles', async ({ volume }) => {
    const source = blocksOf(volume, 1, 8)
    await volume.write(0, source)
    source.fill(0xee)
    await expectBlocks(volume, 0, 1, 8)
    const around = new Uint8Array(3 * volume.blockBytes).fill(0xdd)
    await volume.read(0, around.subarray(volume.blockBytes, 2 * volume.blockBytes))
    const expected = new Uint8Array(around.length).fill(0xdd)
    expected.set(blocksOf(volume, 1), volume.blockBytes)
    assertSame(around, expected, 'the target and what lies around it')
  }),
  volumeCase(`${VOLUME_OPERATIONS_MAX} operations at once`, async ({ volume }) => {
    const { blockBytes } = volume
    const half = VOLUME_OPERATIONS_MAX / 2
    await volume.write(0, blocksOf(volume, 1, half))
    const whole = blocksOf(volume, 1, half)
    await Promise.all(
      range(0, half).flatMap((at) => [
        volume.write((half + at) * blockBytes, blocksOf(volume, 2 + at)),
        readBlocks(volume, at).then((found) => {
          assertSame(found, whole.subarray(at * blockBytes, (at + 1) * blockBytes), `block ${at}`)
        }),
      ]),
    )
    for (const at of range(0, half)) await expectBlocks(volume, half + at, 2 + at)
  }),
  volumeCase('overlapping writes leave either content in each block', async ({ volume }) => {
    const { blockBytes } = volume
    const count = 16
    const tags = range(1, 8)
    // During the writes, a read sees each block's old content or that of any write.
    const [seen] = await Promise.all([
      readBlocks(volume, 0, count),
      ...tags.map((tag) => volume.write(0, blocksOf(volume, tag, count))),
    ])
    const after = await readBlocks(volume, 0, count)
    assertSame(await readBlocks(volume, 0, count), after, 'read again')
    const written = tags.map((tag) => blocksOf(volume, tag, count))
    const zeroes = new Uint8Array(count * blockBytes)
    for (const [found, possible] of [
      [seen, [zeroes, ...written]],
      [after, written],
    ] as const) {
      for (const at of range(0, count)) {
        const of = (bytes: Uint8Array): Uint8Array =>
          bytes.subarray(at * blockBytes, (at + 1) * blockBytes)
        const isOne = possible.some((bytes) => Buffer.compare(of(bytes), of(found)) === 0)
        assert.ok(isOne, `block ${at} is none of what was written`)
      }
    }
  }),
]

const zeroes = [
  volumeCase('writeZeroes: zeroes are read, with a hole or without', async ({ volume }) => {
    const { blockBytes } = volume
    await volume.write(0, blocksOf(volume, 1, 40))
    await volume.writeZeroes(2 * blockBytes, 3 * blockBytes)
    await volume.writeZeroes(10 * blockBytes, 20 * blockBytes, { unmap: false })
    const expected = blocksOf(volume, 1, 40)
    expected.fill(0, 2 * blockBytes, 5 * blockBytes)
    expected.fill(0, 10 * blockBytes, 30 * blockBytes)
    assertSame(await readBlocks(volume, 0, 40), expected, 'all')
    await volume.write(3 * blockBytes, blocksOf(volume, 2))
    await expectBlocks(volume, 3, 2)
  }),
  volumeCase('discard leaves what is beside it, and can be written again', async ({ volume }) => {
    const { blockBytes } = volume
    await volume.write(0, blocksOf(volume, 1, 8))
    await volume.discard(2 * blockBytes, 4 * blockBytes)
    const before = blocksOf(volume, 1, 8)
    assertSame(await readBlocks(volume, 0, 2), before.subarray(0, 2 * blockBytes), 'before it')
    assertSame(await readBlocks(volume, 6, 2), before.subarray(6 * blockBytes), 'after it')
    await readBlocks(volume, 2, 4) // anything, but no error
    await volume.write(3 * blockBytes, blocksOf(volume, 2, 2))
    await expectBlocks(volume, 3, 2, 2)
  }),
  volumeCase('extents cover what is asked, and lie about no block', async ({ volume }) => {
    const { blockBytes } = volume
    const data = [...range(0, 5), 9, ...range(20, 40)]
    for (const at of data) await volume.write(at * blockBytes, blocksOf(volume, 1))
    await volume.writeZeroes(22 * blockBytes, 4 * blockBytes)
    await volume.discard(30 * blockBytes, 4 * blockBytes)
    for (const [first, count] of [
      [0, 100],
      [3, 1],
      [21, 12],
    ] as const) {
      const entries = await volume.extents(first * blockBytes, count * blockBytes)
      let [at, end] = [first, first + count]
      for (const { length, kind } of entries) {
        assert.ok(length > 0 && length % blockBytes === 0, `length ${length}`)
        const blocks = length / blockBytes
        if (kind !== 'data') await expectBlocks(volume, at, 0, blocks)
        at += blocks
      }
      assert.ok(at > first && at <= end, `they end at ${at}`)
    }
  }),
  volumeCase(`at most ${VOLUME_EXTENTS_MAX} extents in one answer`, async ({ volume }) => {
    const { blockBytes, sizeBytes } = volume
    const [tasks, each] = [16, VOLUME_EXTENTS_MAX / 32 + 1]
    const block = blocksOf(volume, 1)
    await Promise.all(
      range(0, tasks).map(async (task) => {
        for (const at of range(task * each, each)) await volume.write(2 * at * blockBytes, block)
      }),
    )
    let answers = 0
    for (let offset = 0; offset < sizeBytes; answers++) {
      const entries = await volume.extents(offset, sizeBytes - offset)
      assert.ok(entries.length >= 1 && entries.length <= VOLUME_EXTENTS_MAX, `${entries.length}`)
      offset = entries.reduce((sum, { length }) => sum + length, offset)
      assert.ok(offset <= sizeBytes)
    }
    assert.ok(answers >= 1)
  }),
]

export const dataCases: readonly ComplianceCase<BlockVolumeSetup>[] = [
  ...ranges,
  ...contents,
  ...zeroes,
]
