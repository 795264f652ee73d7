/** Tests packed messages between a packer and an unpacker. */
import { randomBytes } from 'node:crypto'
import { createVirtualClock } from '@mycelium/simulator'
import { describe, expect, onTestFinished, test } from 'vitest'
import { createPacker, createRegion, createUnpacker, digestBlocks } from '../src/index.ts'
import { loadAddon } from '../src/addon.ts'
import { encodeMessage, writeHead } from '../src/wire.ts'
import { ADDRESS, PAGE } from './kit/messages.ts'

const PAGES = 512
const RUN = 64 * PAGE
const { hash64 } = loadAddon()
const FOOTER = encodeMessage(
  {
    type: 'footer',
    ...ADDRESS,
    root: 0n,
    chunkCount: 0,
    attachment: { kind: 'none', bytes: new Uint8Array() },
  },
  hash64,
)

const offsetsIn = ({ length }: Uint8Array): number[] =>
  Array.from({ length: Math.floor(length / PAGE) }, (_, index) => index * PAGE)

/** Builds a chunk with whole pages, from page `first` on. */
function chunkOf(content: Uint8Array, first = 0): Uint8Array {
  const records = offsetsIn(content).flatMap((offset, index) => [
    new Uint8Array(Uint32Array.of(((first + index) << 3) | 1).buffer),
    content.subarray(offset, offset + PAGE),
  ])
  const chunk = Buffer.concat([new Uint8Array(64), ...records])
  writeHead(chunk, 'chunk', ADDRESS, 0, 0n, hash64)
  return chunk
}

function connect() {
  const clock = createVirtualClock()
  const region = createRegion({ bytes: PAGES * PAGE })
  const disk = randomBytes(PAGES * PAGE)
  const sent: Uint8Array[] = []
  const reads: number[] = []
  const send = async (message: unknown) => void sent.push(Uint8Array.from(message as Uint8Array))
  const packer = createPacker({ channel: { send }, region, clock })
  const readDisk = async (offset: number, target: Uint8Array) => {
    reads.push(target.length)
    target.set(disk.subarray(offset, offset + target.length))
  }
  const unpacker = createUnpacker({ region, readDisk, diskBytes: disk.length })
  onTestFinished(() => [packer, unpacker, region].forEach((one) => one[Symbol.dispose]()))
  /** Sends a message, checks that it is restored, and returns its size on the link in originals. */
  const pass = async (message: Uint8Array, blockOffsets: readonly number[] = []) => {
    await packer.send(message, { blockOffsets })
    const [packed = new Uint8Array(), ...others] = sent.splice(0)
    const part = packed.length / message.length
    expect(Buffer.compare((await unpacker.unpack(packed)) ?? new Uint8Array(), message)).toBe(0)
    for (const other of others) expect(await unpacker.unpack(other)).toBeUndefined()
    return part
  }
  return { clock, region, disk, sent, reads, packer, unpacker, pass }
}

describe('a packer', () => {
  test('refers to blocks of the disk, which the standby reads in pieces', async () => {
    const { disk, reads, packer, pass } = connect()
    await pass(FOOTER)
    const content = disk.subarray(RUN, 2 * RUN)
    packer.setBlocks([{ first: RUN / PAGE, digests: digestBlocks(content) }])
    expect(await pass(chunkOf(content))).toBeLessThan(0.01)
    expect(reads).toEqual([RUN / 2, RUN / 2])
  })

  test('refers to pages of earlier checkpoints, after its window was freed', async () => {
    const { clock, region, pass } = connect()
    const [content, gone] = [randomBytes(RUN), randomBytes(RUN)]
    await pass(gone, offsetsIn(gone))
    await pass(chunkOf(content, 7))
    region.buffer.set(content, 7 * PAGE)
    await clock.advance(2_000)
    await pass(FOOTER)
    expect(await pass(content, offsetsIn(content))).toBeLessThan(0.01)
    expect(await pass(gone, offsetsIn(gone))).toBeGreaterThan(1)
  })

  test('forgets the pages after a quiet minute, but not after a busy one', async () => {
    const { clock, region, pass } = connect()
    const content = randomBytes(RUN)
    await pass(chunkOf(content))
    region.buffer.set(content)
    for (let count = 0; count < 16; count++) await pass(randomBytes(RUN))
    const sizeAfterMinute = async (): Promise<number> => {
      await clock.advance(60_000)
      await pass(FOOTER)
      return await pass(content, offsetsIn(content))
    }
    expect(await sizeAfterMinute()).toBeLessThan(0.01)
    expect(await sizeAfterMinute()).toBeGreaterThan(1)
  })

  test('refers to no page after an offer, since a fill may then overwrite any', async () => {
    const { clock, region, pass } = connect()
    const content = randomBytes(RUN)
    await pass(chunkOf(content))
    await clock.advance(2_000)
    await pass(FOOTER)
    await pass(encodeMessage({ type: 'offer', ...ADDRESS, mode: 'fill', regionBytes: 1 }, hash64))
    region.buffer.fill(1)
    expect(await pass(content, offsetsIn(content))).toBeGreaterThan(1)
  })

  test('finds the segments of an upload again in the pages of its file', async () => {
    const { pass } = connect()
    const file = randomBytes(RUN)
    const segments = []
    for (let at = 0; at < RUN; at += 1_448)
      segments.push(randomBytes(88), file.subarray(at, at + 1_448))
    await pass(chunkOf(Buffer.concat([...segments, new Uint8Array(PAGE)])))
    expect(await pass(chunkOf(file, 100))).toBeLessThan(0.06)
  })

  test('restores repeats while its window wraps around', async () => {
    const { pass } = connect()
    const earlier: Uint8Array[] = []
    for (let count = 0; count < 80; count++) {
      // The window holds about 64 of these, so the oldest repeats are just being overwritten.
      const old = [1, 62, 63, 64].flatMap((age) => earlier.at(-age)?.subarray(count) ?? [])
      const fresh = randomBytes(RUN)
      const message = Buffer.concat([fresh, ...old.map((one) => one.subarray(0, RUN / 16))])
      earlier.push(fresh)
      await pass(message, offsetsIn(message))
    }
  })

  test('compresses what remains, and leaves a small message alone', async () => {
    const { packer, pass } = connect()
    const text = Buffer.from(randomBytes(RUN / 2).toString('hex'))
    expect(await pass(chunkOf(text.subarray(0, PAGE)))).toBe(1)
    packer.isCompressing = true
    expect(await pass(text)).toBeLessThan(0.6)
    expect(await pass(chunkOf(text))).toBeLessThan(0.6)
    expect(await pass(randomBytes(RUN))).toBe(1)
  })

  test('stops compressing for a while only after several large messages in vain', async () => {
    const { packer, pass } = connect()
    packer.isCompressing = true
    const [noise, text] = [randomBytes(2 * RUN), Buffer.from(randomBytes(RUN).toString('hex'))]
    for (let round = 0; round < 2; round++) {
      await pass(noise)
      expect(await pass(text)).toBeLessThan(0.6)
    }
    for (let count = 0; count < 40; count++) await pass(noise)
    let skipped = 0
    while ((await pass(text)) === 1) skipped++
    expect(skipped).toBeGreaterThan(8)
    expect(skipped).toBeLessThanOrEqual(16)
  })
})

describe('an unpacker', () => {
  test('rejects a reference to a block that differs', async () => {
    const { disk, sent, packer, unpacker, pass } = connect()
    await pass(FOOTER)
    packer.setBlocks([{ first: 0, digests: digestBlocks(disk.subarray(0, RUN)) }])
    await packer.send(chunkOf(disk.subarray(0, RUN)))
    disk[5] = ~disk[5]!
    await expect(unpacker.unpack(sent[0]!)).rejects.toMatchObject({ code: 'ERR_RAM_IMAGE' })
  })

  test('rejects every change of one byte of the header or the steps', async () => {
    const { disk, sent, packer, unpacker, pass } = connect()
    await pass(FOOTER)
    packer.setBlocks([{ first: 0, digests: digestBlocks(disk.subarray(0, 8 * PAGE)) }])
    await packer.send(chunkOf(disk.subarray(0, 8 * PAGE)))
    for (let at = 4; at < sent[0]!.length; at++) {
      // Only a compressed body needs its announced size.
      if (at >= 12 && at < 14) continue
      const changed = sent[0]!.with(at, sent[0]![at]! ^ 0x41)
      const code = expect.stringMatching(/^ERR_RAM_(FRAME|IMAGE)$/)
      await expect(unpacker.unpack(changed), `byte ${at}`).rejects.toMatchObject({ code })
    }
  })
})
