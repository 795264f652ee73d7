import type { FencingEpoch } from '../base.ts'
import type { BlockVolume } from '../block-volume.ts'
import { VOLUME_EXTENTS_MAX } from '../constants.ts'
import { VolumeCorruptError, VolumeFencedError, VolumeFullError } from '../errors.ts'

export interface MemoryDiskInit {
  /** The size of the disk, a multiple of `blockBytes`. */
  readonly sizeBytes: number
  /**
   * The block size, a power of 2.
   * @default 4096
   */
  readonly blockBytes?: number
  /**
   * The id of the disk's volumes.
   * @default 'memory'
   */
  readonly id?: string
}

/** An operation on a volume. One that affects the whole volume has no `offset` and `length`. */
export interface VolumeOperation {
  readonly type: 'read' | 'write' | 'flush' | 'writeZeroes' | 'discard' | 'extents' | 'resize'
  readonly offset?: number
  readonly length?: number
  readonly isFua?: boolean
}

interface Block {
  readonly bytes: Uint8Array
  /** True if the block was written with `writeZeroes`. */
  readonly isZero: boolean
  readonly isDamaged: boolean
}

/** An open volume, which a power loss ends. */
interface OpenVolume {
  end(): void
}

/** The storage that all volumes of a disk share. Every method is synchronous and atomic. */
export class MemoryBlocks {
  readonly id: string
  readonly blockBytes: number
  sizeBytes: number
  #durableSizeBytes: number
  readonly #blocks = new Map<number, Block>()
  /** The durable version of each block changed since its last flush, or `undefined` for a hole. */
  readonly #durable = new Map<number, Block | undefined>()
  readonly #open = new Set<OpenVolume>()
  newestWriter: FencingEpoch = 0n
  isFull = false
  isFlushFailing = false
  onOperation: ((operation: VolumeOperation) => Promise<void> | void) | undefined

  constructor({ sizeBytes, blockBytes = 4_096, id = 'memory' }: MemoryDiskInit) {
    if (!(blockBytes >= 1 && Number.isInteger(Math.log2(blockBytes)))) {
      throw new RangeError(`blockBytes must be a power of 2, got ${blockBytes}`)
    }
    if (!(sizeBytes >= 0 && sizeBytes % blockBytes === 0)) {
      throw new RangeError(`sizeBytes must be a multiple of ${blockBytes}, got ${sizeBytes}`)
    }
    this.id = id
    this.blockBytes = blockBytes
    this.sizeBytes = this.#durableSizeBytes = sizeBytes
  }

  open(volume: OpenVolume, writer: FencingEpoch | undefined): void {
    if (writer !== undefined) {
      if (writer < this.newestWriter) throw new VolumeFencedError(this.id)
      this.newestWriter = writer
    }
    this.#open.add(volume)
  }

  losePower(): void {
    for (const volume of this.#open) volume.end()
    this.#open.clear()
    ;[...this.#durable].forEach(([at, block], index) => {
      if (index % 2 === 0) this.#put(at, block)
    })
    this.sizeBytes = this.#durableSizeBytes
    this.#durable.clear()
  }

  rot(offset: number): void {
    const at = Math.floor(offset / this.blockBytes)
    const block = this.#blocks.get(at)
    if (block === undefined) throw new RangeError(`offset must be that of a block, got ${offset}`)
    this.#blocks.set(at, { ...block, isDamaged: true })
  }

  read(offset: number, target: Uint8Array): void {
    const first = offset / this.blockBytes
    const count = target.length / this.blockBytes
    for (let at = first; at < first + count; at++) {
      if (this.#blocks.get(at)?.isDamaged !== true) continue
      throw new VolumeCorruptError(this.id, at * this.blockBytes)
    }
    for (let index = 0; index < count; index++) {
      const start = index * this.blockBytes
      const block = this.#blocks.get(first + index)
      if (block === undefined) target.fill(0, start, start + this.blockBytes)
      else target.set(block.bytes, start)
    }
  }

  /** @param bytes - the data, or `undefined` to punch holes */
  write(offset: number, length: number, bytes: Uint8Array | undefined, isZero = false): void {
    const first = offset / this.blockBytes
    const count = length / this.blockBytes
    for (let at = first; this.isFull && bytes !== undefined && at < first + count; at++) {
      if (!this.#blocks.has(at)) throw new VolumeFullError(this.id)
    }
    for (let index = 0; index < count; index++) {
      const start = index * this.blockBytes
      const at = first + index
      if (!this.#durable.has(at)) this.#durable.set(at, this.#blocks.get(at))
      const own = bytes?.slice(start, start + this.blockBytes)
      this.#put(at, own && { bytes: own, isZero, isDamaged: false })
    }
  }

  #put(at: number, block: Block | undefined): void {
    if (block === undefined) this.#blocks.delete(at)
    else this.#blocks.set(at, block)
  }

  /** Makes a range durable, or the whole disk if `length` is infinite. */
  flush(offset: number, length: number): void {
    if (length === Infinity) {
      this.#durable.clear()
      this.#durableSizeBytes = this.sizeBytes
      return
    }
    const end = (offset + length) / this.blockBytes
    for (let at = offset / this.blockBytes; at < end; at++) this.#durable.delete(at)
  }

  extents(offset: number, length: number): Awaited<ReturnType<BlockVolume['extents']>> {
    const [first, end] = [offset / this.blockBytes, (offset + length) / this.blockBytes]
    const entries: { length: number; kind: 'data' | 'zero' | 'hole' }[] = []
    const add = (blocks: number, kind: 'data' | 'zero' | 'hole'): void => {
      const last = entries.at(-1)
      if (last?.kind === kind) last.length += blocks * this.blockBytes
      else if (blocks > 0) entries.push({ length: blocks * this.blockBytes, kind })
    }
    const stored = [...this.#blocks.keys()].filter((at) => at >= first && at < end)
    let next = first
    for (const at of stored.sort((a, b) => a - b)) {
      add(at - next, 'hole')
      add(1, this.#blocks.get(at)?.isZero === true ? 'zero' : 'data')
      next = at + 1
    }
    add(end - next, 'hole')
    return entries.slice(0, VOLUME_EXTENTS_MAX)
  }

  closed(volume: OpenVolume): void {
    this.#open.delete(volume)
  }
}
