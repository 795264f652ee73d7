import assert from 'node:assert/strict'
import type { ComplianceCase } from '../base.ts'
import type { BlockVolume } from '../block-volume.ts'
import { assertSame, blocksOf, expectBlocks, readBlocks, volumeCase } from './block-volume-kit.ts'
import type { BlockVolumeSetup } from './block-volume-setup.ts'
import { range, rest } from './bulk-channel-kit.ts'
import { expectCode } from './case-kit.ts'

/** Returns all operations that modify a volume, applied to its first block. */
const changes = (volume: BlockVolume): (() => Promise<void>)[] => [
  () => volume.write(0, blocksOf(volume, 9)),
  () => volume.writeZeroes(0, volume.blockBytes),
  () => volume.discard(0, volume.blockBytes),
  () => volume.resize(volume.sizeBytes + volume.blockBytes),
]

const durability = [
  volumeCase('what was flushed survives; the rest is old or new', async (setup) => {
    const { volume } = setup
    const { blockBytes, sizeBytes } = volume
    await volume.write(0, blocksOf(volume, 1, 64))
    await volume.writeZeroes(50 * blockBytes, 8 * blockBytes)
    await volume.resize(sizeBytes + blockBytes)
    await volume.flush()
    const old = await readBlocks(volume, 0, 64)
    await volume.write(20 * blockBytes, blocksOf(volume, 2, 20))
    const again = await setup.restart()
    assert.equal(again.id, volume.id)
    assert.equal(again.sizeBytes, sizeBytes + blockBytes)
    const found = await readBlocks(again, 0, 64)
    // A disk's atomic write unit may be smaller than a block, so a block may be torn.
    const changed = blocksOf(volume, 2, 20)
    const wrong = found.findIndex(
      (byte, at) => byte !== old[at] && byte !== changed[at - 20 * blockBytes],
    )
    assert.equal(wrong, -1, 'a byte is neither old nor new')
  }),
  volumeCase('fua: that write survives, without a flush', async (setup) => {
    const { volume } = setup
    const { blockBytes } = volume
    await volume.write(0, blocksOf(volume, 1, 8))
    await volume.flush()
    await Promise.all([
      volume.write(0, blocksOf(volume, 2), { fua: true }),
      volume.writeZeroes(2 * blockBytes, blockBytes, { fua: true }),
      volume.writeZeroes(4 * blockBytes, blockBytes, { fua: true, unmap: false }),
    ])
    const again = await setup.restart()
    await expectBlocks(again, 0, 2)
    await expectBlocks(again, 2, 0)
    await expectBlocks(again, 4, 0)
  }),
  volumeCase('after a failed flush every later one fails too', async (setup) => {
    const { volume } = setup
    await volume.write(0, blocksOf(volume, 1))
    await volume.flush()
    await volume.write(volume.blockBytes, blocksOf(volume, 2))
    setup.setFlushFailing(true)
    await expectCode(volume.flush(), 'ERR_VOLUME_IO')
    setup.setFlushFailing(false)
    await expectCode(volume.flush(), 'ERR_VOLUME_IO')
    await expectCode(volume.write(0, blocksOf(volume, 3), { fua: true }), 'ERR_VOLUME_IO')
    await expectCode(volume.flush(), 'ERR_VOLUME_IO')
  }),
]

const failures = [
  volumeCase('damaged bytes are never returned, and can be written over', async (setup) => {
    const { volume } = setup
    const { blockBytes } = volume
    await volume.write(0, blocksOf(volume, 1, 8))
    await volume.flush()
    await setup.rot(3 * blockBytes)
    for (const [first, count] of [
      [3, 1],
      [0, 8],
    ] as const) {
      const read = volume.read(first * blockBytes, new Uint8Array(count * blockBytes))
      await expectCode(read, 'ERR_VOLUME_CORRUPT')
    }
    const before = blocksOf(volume, 1, 8)
    assertSame(await readBlocks(volume, 0, 3), before.subarray(0, 3 * blockBytes), 'before it')
    assertSame(await readBlocks(volume, 4, 4), before.subarray(4 * blockBytes), 'after it')
    await volume.write(3 * blockBytes, blocksOf(volume, 2))
    await expectBlocks(volume, 3, 2)
  }),
  volumeCase('a newer epoch ends all writing for ever', async (setup) => {
    const { volume } = setup
    assert.equal(typeof volume.writer, 'bigint')
    await volume.write(0, blocksOf(volume, 1))
    await setup.fence()
    for (const _ of range(0, 2)) {
      for (const change of changes(volume)) await expectCode(change(), 'ERR_VOLUME_FENCED')
      await expectCode(volume.flush(), 'ERR_VOLUME_FENCED')
    }
  }),
  volumeCase('without room a write fails, and what is there can be read', async (setup) => {
    const { volume } = setup
    await volume.write(0, blocksOf(volume, 1, 4))
    await volume.flush()
    setup.fill()
    const write = volume.write(volume.sizeBytes / 2, blocksOf(volume, 2, 4))
    await expectCode(write, 'ERR_VOLUME_FULL')
    await expectBlocks(volume, 0, 1, 4)
  }),
  volumeCase('without a writer it can only be read', async (setup) => {
    await setup.volume.write(0, blocksOf(setup.volume, 1))
    await setup.volume.flush()
    const volume = await setup.restart({ isReadOnly: true })
    assert.equal(volume.writer, undefined)
    for (const change of changes(volume)) await expectCode(change(), 'ERR_VOLUME_READ_ONLY')
    await volume.flush() // there is nothing to lose
    assert.ok((await volume.extents(0, volume.sizeBytes)).length > 0)
    await expectBlocks(volume, 0, 1)
  }),
]

const endings = [
  volumeCase('an operation that is aborted before it begins does nothing', async ({ volume }) => {
    await volume.write(0, blocksOf(volume, 1))
    const reason = new Error('not wanted')
    const options = { signal: AbortSignal.abort(reason) }
    const target = new Uint8Array(volume.blockBytes).fill(0xdd)
    for (const run of [
      () => volume.read(0, target, options),
      () => volume.write(0, blocksOf(volume, 2), options),
      () => volume.writeZeroes(0, volume.blockBytes, options),
      () => volume.discard(0, volume.blockBytes, options),
      () => volume.flush(options),
      () => volume.extents(0, volume.blockBytes, options),
      () => volume.resize(volume.sizeBytes + volume.blockBytes, options),
    ]) {
      await assert.rejects(run(), reason)
    }
    assertSame(target, new Uint8Array(volume.blockBytes).fill(0xdd), 'the target')
    await expectBlocks(volume, 0, 1)
  }),
  volumeCase('after an abort, buffers are the caller’s again', async ({ volume }) => {
    const { blockBytes } = volume
    await volume.write(0, blocksOf(volume, 1, 64))
    const reason = new Error('no longer wanted')
    for (const _ of range(0, 4)) {
      const stop = new AbortController()
      const target = new Uint8Array(64 * blockBytes)
      const source = blocksOf(volume, 2, 64)
      const { signal } = stop
      const both = [
        volume.read(0, target, { signal }).finally(() => target.fill(0xdd)),
        volume.write(64 * blockBytes, source, { signal }).finally(() => source.fill(0xee)),
      ]
      stop.abort(reason)
      for (const ended of await Promise.allSettled(both)) {
        if (ended.status === 'rejected') assert.equal(ended.reason, reason)
      }
      await rest()
      assertSame(target, new Uint8Array(target.length).fill(0xdd), 'the target')
      const possible = [new Uint8Array(blockBytes), blocksOf(volume, 2)]
      const found = await readBlocks(volume, 64)
      assert.ok(possible.some((bytes) => Buffer.compare(bytes, found) === 0))
    }
    await expectBlocks(volume, 0, 1, 64)
  }),
  volumeCase('it closes when what is under way has ended, once and for all', async ({ volume }) => {
    const written = volume.write(0, blocksOf(volume, 1, 64))
    await Promise.all([volume[Symbol.asyncDispose](), volume[Symbol.asyncDispose]()])
    let isWritten = false
    void written.then(() => (isWritten = true))
    await Promise.resolve()
    assert.ok(isWritten, 'a write went on after the end')
    await volume[Symbol.asyncDispose]()
    for (const run of [
      ...changes(volume),
      () => volume.flush(),
      () => volume.read(0, new Uint8Array(volume.blockBytes)),
      () => volume.extents(0, volume.blockBytes),
    ]) {
      await expectCode(run(), 'ERR_VOLUME_CLOSED')
    }
  }),
]

export const faultCases: readonly ComplianceCase<BlockVolumeSetup>[] = [
  ...durability,
  ...failures,
  ...endings,
]
