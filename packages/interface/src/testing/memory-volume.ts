import type { AbortOptions, Bytes, FencingEpoch } from '../base.ts'
import { type BlockVolume, checkBlockRange } from '../block-volume.ts'
import { concatBytes } from '../bytes.ts'
import {
  VolumeClosedError,
  VolumeFencedError,
  VolumeIoError,
  VolumeReadOnlyError,
} from '../errors.ts'
import type { MemoryBlocks, VolumeOperation } from './memory-blocks.ts'
import { partsOf } from './memory-outbox.ts'

type Range = readonly [offset: number, length: number]

/** An open volume on an in-memory disk. */
export class MemoryVolume implements BlockVolume {
  readonly writer?: FencingEpoch
  readonly #blocks: MemoryBlocks
  readonly #underWay = new Set<Promise<unknown>>()
  #isClosed = false
  #isFlushLost = false

  constructor(blocks: MemoryBlocks, writer: FencingEpoch | undefined) {
    this.#blocks = blocks
    if (writer !== undefined) this.writer = writer
  }

  get id(): string {
    return this.#blocks.id
  }
  get sizeBytes(): number {
    return this.#blocks.sizeBytes
  }
  get blockBytes(): number {
    return this.#blocks.blockBytes
  }

  async read(offset: number, target: Uint8Array, options: AbortOptions = {}): Promise<void> {
    const range = [offset, target.length] as const
    await this.#run('read', range, options, () => this.#blocks.read(offset, target))
  }

  async write(
    offset: number,
    source: Bytes,
    options: AbortOptions & { readonly fua?: boolean } = {},
  ): Promise<void> {
    const parts = partsOf(source)
    const length = parts.reduce((sum, part) => sum + part.length, 0)
    await this.#run('write', [offset, length], options, () => {
      this.#blocks.write(offset, length, concatBytes(parts))
    })
  }

  async flush(options: AbortOptions = {}): Promise<void> {
    await this.#run('flush', undefined, options, () => this.#flush([0, Infinity]))
  }

  async writeZeroes(
    offset: number,
    length: number,
    options: AbortOptions & { readonly fua?: boolean; readonly unmap?: boolean } = {},
  ): Promise<void> {
    await this.#run('writeZeroes', [offset, length], options, () => {
      const zeroes = options.unmap === false ? new Uint8Array(length) : undefined
      this.#blocks.write(offset, length, zeroes, true)
    })
  }

  async discard(offset: number, length: number, options: AbortOptions = {}): Promise<void> {
    await this.#run('discard', [offset, length], options, () => {
      this.#blocks.write(offset, length, undefined)
    })
  }

  async extents(
    offset: number,
    length: number,
    options: AbortOptions = {},
  ): ReturnType<BlockVolume['extents']> {
    return await this.#run('extents', [offset, length], options, () =>
      this.#blocks.extents(offset, length),
    )
  }

  async resize(sizeBytes: number, options: AbortOptions = {}): Promise<void> {
    await this.#run('resize', undefined, options, () => {
      if (!(sizeBytes >= this.sizeBytes && sizeBytes % this.blockBytes === 0)) {
        throw new RangeError(
          `sizeBytes must be a multiple of ${this.blockBytes} and at least ${this.sizeBytes}, ` +
            `got ${sizeBytes}`,
        )
      }
      this.#blocks.sizeBytes = sizeBytes
    })
  }

  async #run<T>(
    type: VolumeOperation['type'],
    range: Range | undefined,
    { signal, fua: isFua }: AbortOptions & { readonly fua?: boolean },
    effect: () => T,
  ): Promise<T> {
    if (this.#isClosed) throw new VolumeClosedError(this.id)
    signal?.throwIfAborted()
    if (range !== undefined) checkBlockRange(this, ...range)
    const operation = {
      type,
      ...(range && { offset: range[0], length: range[1] }),
      ...(isFua !== undefined && { isFua }),
    }
    const running = (async (): Promise<T> => {
      await this.#blocks.onOperation?.(operation)
      signal?.throwIfAborted()
      this.#checkWriter(type)
      const result = effect()
      if (isFua === true && range !== undefined) this.#flush(range)
      return result
    })()
    this.#underWay.add(running)
    try {
      return await running
    } finally {
      this.#underWay.delete(running)
    }
  }

  #checkWriter(type: VolumeOperation['type']): void {
    if (type === 'read' || type === 'extents') return
    if (this.writer === undefined) {
      if (type !== 'flush') throw new VolumeReadOnlyError(this.id)
    } else if (this.writer < this.#blocks.newestWriter) {
      throw new VolumeFencedError(this.id)
    }
  }

  #flush(range: Range): void {
    if (this.writer === undefined) return
    this.#isFlushLost ||= this.#blocks.isFlushFailing
    if (this.#isFlushLost) throw new VolumeIoError(this.id, 'writes could not be made durable')
    this.#blocks.flush(...range)
  }

  /** Rejects all further operations. */
  end(): void {
    this.#isClosed = true
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.end()
    await Promise.allSettled(this.#underWay)
    this.#blocks.closed(this)
  }
}
