import type { AbortOptions, BlockVolume } from '@mycelium/interface'
import { checkType } from '@mycelium/interface/arguments'
import { RangeQueue } from './range-queue.ts'

/**
 * Access to a {@link BlockVolume} at any byte offset and length. A partial block write costs a read
 * first. Writes through one such object are ordered, but a write to the same block that bypasses it
 * may be lost.
 */
export interface ByteAccess {
  read: BlockVolume['read']
  write(
    offset: number,
    source: Uint8Array,
    options?: AbortOptions & { readonly fua?: boolean },
  ): Promise<void>
  writeZeroes: BlockVolume['writeZeroes']
  /** Discards only the blocks that the range covers completely. */
  discard: BlockVolume['discard']
  extents: BlockVolume['extents']
}

class VolumeBytes implements ByteAccess {
  readonly #volume: BlockVolume
  /** Keeps other writers out of a block during a read-modify-write. */
  readonly #writes = new RangeQueue()

  constructor(volume: BlockVolume) {
    this.#volume = volume
  }

  /** Expands a byte range to block boundaries. */
  #around(offset: number, length: number): readonly [start: number, end: number] {
    const { blockBytes } = this.#volume
    const start = offset - (offset % blockBytes)
    return [start, Math.ceil((offset + length) / blockBytes) * blockBytes]
  }

  async read(offset: number, target: Uint8Array, options?: AbortOptions): Promise<void> {
    const [start, end] = this.#around(offset, target.length)
    if (end - start === target.length) {
      await this.#volume.read(offset, target, options)
      return
    }
    const blocks = new Uint8Array(end - start)
    await this.#volume.read(start, blocks, options)
    target.set(blocks.subarray(offset - start, offset - start + target.length))
  }

  async write(
    offset: number,
    source: Uint8Array,
    options?: AbortOptions & { readonly fua?: boolean },
  ): Promise<void> {
    const range = this.#around(offset, source.length)
    const [start, end] = range
    const isWhole = end - start === source.length
    await this.#writes.run(range, !isWhole, async () => {
      if (isWhole) {
        await this.#volume.write(offset, source, options)
        return
      }
      const { blockBytes } = this.#volume
      const blocks = new Uint8Array(end - start)
      const last = end - start - blockBytes
      await this.#volume.read(start, blocks.subarray(0, blockBytes), options)
      if (last > 0) await this.#volume.read(start + last, blocks.subarray(last), options)
      blocks.set(source, offset - start)
      await this.#volume.write(start, blocks, options)
    })
  }

  async writeZeroes(
    offset: number,
    length: number,
    options?: AbortOptions & { readonly fua?: boolean; readonly unmap?: boolean },
  ): Promise<void> {
    const { head, start, end } = this.#within(offset, length)
    if (head > 0) await this.write(offset, new Uint8Array(head), options)
    if (end > start) {
      await this.#writes.run([start, end], false, () =>
        this.#volume.writeZeroes(start, end - start, options),
      )
    }
    const tail = offset + length - end
    if (end >= start && tail > 0) await this.write(end, new Uint8Array(tail), options)
  }

  async discard(offset: number, length: number, options?: AbortOptions): Promise<void> {
    const { start, end } = this.#within(offset, length)
    if (end <= start) return
    await this.#writes.run([start, end], false, () =>
      this.#volume.discard(start, end - start, options),
    )
  }

  /**
   * Shrinks a byte range to the whole blocks inside it; there are none unless `end` > `start`.
   * `head` is the number of bytes before the first block boundary, at most `length`.
   */
  #within(
    offset: number,
    length: number,
  ): { readonly head: number; readonly start: number; readonly end: number } {
    const { blockBytes } = this.#volume
    const start = Math.ceil(offset / blockBytes) * blockBytes
    const end = offset + length - ((offset + length) % blockBytes)
    return { head: Math.min(length, start - offset), start, end }
  }

  async extents(
    offset: number,
    length: number,
    options?: AbortOptions,
  ): ReturnType<BlockVolume['extents']> {
    const [start, end] = this.#around(offset, length)
    const entries = await this.#volume.extents(start, end - start, options)
    const cut: { length: number; kind: 'data' | 'zero' | 'hole' }[] = []
    let at = start
    for (const { length: bytes, kind } of entries) {
      const from = Math.max(at, offset)
      const to = Math.min(at + bytes, offset + length)
      if (to > from) cut.push({ length: to - from, kind })
      at += bytes
    }
    return cut
  }
}

/** Creates byte-level access to a volume. All writers of the volume must share one. */
export function createByteAccess(volume: BlockVolume): ByteAccess {
  checkType('volume', volume, ['read'])
  return new VolumeBytes(volume)
}
