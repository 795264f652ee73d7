/** The files of one host's copy of a disk, which lose any subset of their unsynced writes. */
import type { FileHandle } from 'node:fs/promises'
import type { BlockVolume, Random } from '@mycelium/interface'
import type { Coverage, VirtualClock } from '@mycelium/simulator'
import { RegionMarks } from '@mycelium/storage'
import { DiskMap, REGION_BYTES } from '@mycelium/storage/core'
import type { SnapshotVolume } from '@mycelium/volume'
import { decodeDiskState, type DiskState } from '../../src/core/disk/disk-state.ts'
import type { ResyncLimits } from '../../src/core/disk/resync.ts'
import type { WriteBackLimits } from '../../src/core/disk/write-back.ts'
import { DiskFolder } from '../../src/disk/disk-folder.ts'
import { Journal } from '../../src/disk/journal.ts'

export const BLOCK_BYTES = 512
export const REGIONS = 6
/** The guest uses only this many blocks at the start of each region. Others stay empty. */
export const REGION_BLOCKS = 32
export const SIZE_BYTES: number = REGIONS * REGION_BYTES

/** The tag that fills each of the blocks in use. Zero stands for zeroes. */
export type Content = Uint16Array
export const emptyContent = (): Content => new Uint16Array(REGIONS * REGION_BLOCKS)

export const offsetOf = (block: number): number =>
  Math.floor(block / REGION_BLOCKS) * REGION_BYTES + (block % REGION_BLOCKS) * BLOCK_BYTES

/** Returns the blocks in use that lie in a range. */
function blocksIn(offset: number, length: number): number[] {
  const blocks: number[] = []
  for (let block = 0; block < REGIONS * REGION_BLOCKS; block++) {
    if (offsetOf(block) >= offset && offsetOf(block) < offset + length) blocks.push(block)
  }
  return blocks
}

export const tagAt = (bytes: Uint8Array, at: number): number =>
  (bytes[at] ?? 0) + 256 * (bytes[at + 1] ?? 0)

/** The limits, scaled to these blocks. */
export const LIMITS: WriteBackLimits & Omit<ResyncLimits, 'progressMs'> = {
  backlogBytesMin: 8 * BLOCK_BYTES,
  backlogBytesMax: 96 * BLOCK_BYTES,
  cachedBytesMin: 64 * BLOCK_BYTES,
  directBytesMin: 4 * BLOCK_BYTES,
  runBytesMin: 2 * BLOCK_BYTES,
  journalBytesMax: 100 * BLOCK_BYTES,
  quietMs: 300,
  markedMs: 20,
  staleRegionsMax: 0,
}

export interface FilesDeps {
  readonly clock: VirtualClock
  readonly random: Random
  readonly coverage: Coverage
}

/** Waits for one operation on a file. After a power cut it never resolves. */
type Wait = ((kind: 'cached' | 'sync') => Promise<void>) & { isAlive(): boolean }

export class Files {
  readonly #deps: FilesDeps
  /** The image as it is read, and as it is stored for certain. */
  #image = emptyContent()
  #synced = emptyContent()
  #unsynced: { readonly block: number; readonly tag: number }[] = []
  #journal: Uint8Array = new Uint8Array()
  #state: Uint8Array | undefined
  #marks: Uint8Array = new DiskMap(SIZE_BYTES, REGION_BYTES).bytes
  /** What a power cut does to each write that is in flight, or not yet synced. */
  readonly #tears = new Set<() => void>()
  #life = 0
  readonly snapshots: Map<string, Content> = new Map()
  /** The longest ordinary sync. Some take twenty times as long. */
  syncMs = 1
  /** The interval at which a resync stores its progress, from the next opening on. */
  progressMs = 0
  /** No operation ends before this time. */
  hangsUntil = 0
  /** True if the last power cut has damaged the end of the journal. */
  isTorn = false
  /** Called when a sync of the image begins. */
  onSync: () => void = () => {}

  constructor(deps: FilesDeps) {
    this.#deps = deps
  }

  get state(): DiskState | undefined {
    return this.#state && decodeDiskState(this.#state, 'state')
  }

  /** Returns true if the journal has an entry that a version without marks would misread. */
  async hasMarks(): Promise<boolean> {
    const copy = new Files(this.#deps)
    copy.#journal = this.#journal
    const journal = new Journal(
      copy.#journalFile(Object.assign(async () => {}, { isAlive: () => true })),
    )
    for await (const entry of journal.recover(SIZE_BYTES)) {
      if (entry.type === 'mark' || entry.direct.length > 0) return true
    }
    return false
  }

  cutPower(): void {
    const { random, coverage } = this.#deps
    this.isTorn = false
    for (const tear of this.#tears) tear()
    this.#life++
    this.hangsUntil = 0
    this.#tears.clear()
    const keptPercent = [0, 50, 100][random.below(3)] ?? 0
    for (const { block, tag } of this.#unsynced.splice(0)) {
      if (random.below(100) < keptPercent) this.#synced[block] = tag
      else coverage.hit('a write to the image is lost')
    }
    this.#image = this.#synced.slice()
  }

  /**
   * Does to an incomplete disk what release 1b4e6eed may do: it empties the journal, and begins a
   * resync or another copy without touching the state.
   */
  fillByRelease(tag: number): void {
    this.#journal = new Uint8Array()
    const block = this.#deps.random.below(this.#image.length)
    this.#image[block] = this.#synced[block] = tag
  }

  open(): Promise<DiskFolder> {
    const { clock, random } = this.#deps
    const life = this.#life
    const isAlive = (): boolean => life === this.#life
    const delay = (kind: 'cached' | 'sync'): Promise<void> => {
      const ms = kind === 'sync' ? this.syncMs * (random.below(12) === 0 ? 20 : 1) : 0.5
      const at = Math.max(clock.now(), this.hangsUntil) + (ms * random.below(100)) / 100
      return new Promise((resolve) => clock.schedule(at, () => void (isAlive() && resolve())))
    }
    const wait = Object.assign(delay, { isAlive })
    return DiskFolder.recover({
      volume: this.#volume(wait),
      journal: new Journal(this.#journalFile(wait)),
      marks: this.#regionMarks(wait),
      state: this.state,
      writeState: (bytes) => this.#replace(wait, () => (this.#state = bytes)),
      areGone: () => Promise.resolve(false),
      now: () => clock.now(),
      limits: { ...LIMITS, progressMs: this.progressMs },
    })
  }

  /** Performs a durable write. `tear` is its effect if the power fails first. */
  async #durably(wait: Wait, write: () => void, tear: () => void): Promise<void> {
    if (wait.isAlive()) this.#tears.add(tear)
    await wait('sync')
    this.#tears.delete(tear)
    write()
  }

  #replace(wait: Wait, write: () => void): Promise<void> {
    return this.#durably(wait, write, () => {
      if (this.#deps.random.below(2) === 0) write()
    })
  }

  #regionMarks(wait: Wait): RegionMarks {
    const file = {
      write: async (bytes: Uint8Array) => {
        const written = bytes.slice()
        await this.#replace(wait, () => (this.#marks = written))
        return { bytesWritten: bytes.length }
      },
      close: async () => {},
    }
    const map = DiskMap.decode(this.#marks, SIZE_BYTES, REGION_BYTES, Error)
    return Reflect.construct(RegionMarks, [file, map]) as RegionMarks
  }

  #journalFile(wait: Wait): FileHandle {
    const { random, coverage } = this.#deps
    const put = (bytes: Uint8Array, position: number): void => {
      const grown = new Uint8Array(Math.max(this.#journal.length, position + bytes.length))
      grown.set(this.#journal)
      grown.set(bytes, position)
      this.#journal = grown
    }
    let truncation: (() => void) | undefined
    const file = {
      stat: () => Promise.resolve({ size: this.#journal.length }),
      read: (target: Uint8Array, at: number, length: number, position: number) => {
        const found = this.#journal.subarray(position, position + length)
        target.set(found, at)
        return Promise.resolve({ bytesRead: found.length })
      },
      write: async (bytes: Uint8Array, _at: number, _length: number, position: number) => {
        const tear = (): void => {
          coverage.hit('an entry of the journal is torn')
          this.isTorn = true
          for (let at = 0; at < bytes.length; at += BLOCK_BYTES / 8) {
            if (random.below(8) > 0) put(bytes.subarray(at, at + BLOCK_BYTES / 8), position + at)
          }
        }
        await this.#durably(wait, () => put(bytes, position), tear)
        return { bytesWritten: bytes.length }
      },
      truncate: (length: number) => {
        truncation = () => (this.#journal = this.#journal.slice(0, length))
        return Promise.resolve()
      },
      sync: () => this.#replace(wait, () => truncation?.()),
      close: async () => {},
    }
    return file as unknown as FileHandle
  }

  #volume(wait: Wait): SnapshotVolume {
    const write = async (offset: number, length: number, bytes?: Uint8Array): Promise<void> => {
      await wait('cached')
      for (const block of blocksIn(offset, length)) {
        const tag = bytes ? tagAt(bytes, offsetOf(block) - offset) : 0
        if (tag !== this.#image[block]) this.#unsynced.push({ block, tag })
        this.#image[block] = tag
      }
    }
    const flush = async (): Promise<void> => {
      this.onSync()
      const covered = new Set(this.#unsynced)
      await wait('sync')
      for (const one of this.#unsynced) if (covered.has(one)) this.#synced[one.block] = one.tag
      this.#unsynced = this.#unsynced.filter((one) => !covered.has(one))
    }
    const volume: Partial<SnapshotVolume> = {
      ...{ id: 'disk', sizeBytes: SIZE_BYTES, blockBytes: BLOCK_BYTES, snapshots: [], flush },
      read: async (offset, target) => {
        const image = this.#image.slice()
        await wait('cached')
        target.fill(0)
        for (const block of blocksIn(offset, target.length)) {
          const tag = image[block] ?? 0
          target.set([tag % 256, tag >> 8], offsetOf(block) - offset)
        }
      },
      write: async (offset, bytes, options) => {
        await write(offset, (bytes as Uint8Array).length, bytes as Uint8Array)
        if (options?.fua === true) await flush()
      },
      writeZeroes: (offset, length) => write(offset, length),
      extents: (offset, length) => Promise.resolve(this.#extents(offset, length)),
      takeSnapshot: async (name) => {
        await flush()
        this.snapshots.set(name, this.#image.slice())
        return { name, time: 0, sizeBytes: SIZE_BYTES }
      },
      [Symbol.asyncDispose]: flush,
    }
    return volume as SnapshotVolume
  }

  #extents(offset: number, length: number): Awaited<ReturnType<BlockVolume['extents']>> {
    const extents: { length: number; kind: 'data' | 'hole' }[] = []
    let at = offset
    const add = (end: number, kind: 'data' | 'hole'): void => {
      if (end > at) extents.push({ length: end - at, kind })
      at = end
    }
    for (const block of blocksIn(offset, length)) {
      if (this.#image[block] === 0) continue
      add(offsetOf(block), 'hole')
      add(offsetOf(block) + BLOCK_BYTES, 'data')
    }
    add(offset + length, 'hole')
    return extents
  }
}
