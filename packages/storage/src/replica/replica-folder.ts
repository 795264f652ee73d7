/** The files of one replica: those of `@mycelium/volume`, its dirty marks, and `copy.json`. */
import { access, readdir, rename, rm } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import {
  openPrivateFolder,
  readPrivateFile,
  removeFile,
  replaceFile,
  syncFolder,
} from '@mycelium/disk'
import {
  type BlockVolume,
  type Logger,
  type Random,
  VolumeCorruptError,
  VolumeIoError,
} from '@mycelium/interface'
import { Serial } from '@mycelium/interface/serial'
import {
  type FileVolumeOptions,
  isImageTruncated,
  lendImage,
  type SnapshotVolume,
  type SnapshotVolumeOptions,
} from '@mycelium/volume'
import { CHUNK_BYTES, readChunk, sumOfChunk } from '../chunks.ts'
import { abandonedIn } from '../core/accept-loss.ts'
import type { DiskOperation, DiskResult, ReplicaHeader } from '../core/replica.ts'
import { type DiskWrite, REGION_BYTES } from '../core/disk-history/disk-history.ts'
import { DiskMap } from '../core/disk-history/disk-map.ts'
import { DAMAGED, DONE, faultOf, type Hello, partsOf, type Range } from '../core/messages.ts'
import { encodeJson, newUid } from '../core/record.ts'
import { StorageClosedError, StorageFormatError } from '../errors.ts'
import { BorrowedImage } from '../native/borrowed-image.ts'
import type { NativeThread } from '../native/thread.ts'
import { RegionMarks } from './region-marks.ts'
import { isDiskFull, type Reserve } from './reserve.ts'

/** Opens the block store of a replica, as `openSnapshotVolume` does. It need not have snapshots. */
export type OpenBlocks = (folder: string, options: FileVolumeOptions) => Promise<BlockVolume>

export interface ReplicaFolderDeps {
  readonly random: Random
  readonly openBlocks: OpenBlocks
  readonly snapshotFormat?: () => 1 | 2
  readonly thread?: NativeThread | undefined
  readonly reserve?: Reserve
  readonly logger?: Logger
  /** Called when the replica of that name has taken a snapshot, or has lost one. */
  readonly onSnapshot?: (name: string, snapshot: string, change: 'taken' | 'dropped') => void
}

/** The format version of `copy.json` and of the marks beside it. */
const VERSION = 1
/**
 * The marks are stored twice, and a mark counts if it is in either file. A lost mark would let old
 * blocks pass for new, and a checksum could not tell such damage from a crash during an update.
 */
const MARKS_FILES = ['marks', 'marks.2']
export const HEADER_FILE = 'copy.json'
/** The name that `@mycelium/volume` gives the file of blocks. */
export const IMAGE_FILE = 'image'
/** The name that `@mycelium/volume` gives the directory of snapshots. */
const SNAPSHOTS_FOLDER = 'snapshots'
/** The suffix of a directory that {@link setAside} has renamed. */
export const SET_ASIDE = '.set-aside'
const HEADER_BYTES_MAX = 1024
/**
 * A fixed epoch for the block store. The real one is in `copy.json`, because it changes while the
 * blocks are open.
 */
const writer = { epoch: 1n }

/**
 * Executes the disk operations of a replica's core, which never issues conflicting ones at once.
 */
export class ReplicaFolder {
  readonly #deps: ReplicaFolderDeps
  readonly #folder: string
  readonly #headerPath: string
  readonly #marksPaths: readonly string[]
  #blocks: BlockVolume | undefined
  readonly #marks: RegionMarks[] = []
  #wanted = new Set<number>()
  #loan: BorrowedImage | undefined
  #openDisk: string | undefined
  /** Opening and closing take turns, because readers of snapshots do both besides the core. */
  readonly #turns = new Serial()

  constructor(deps: ReplicaFolderDeps, folder: string) {
    this.#deps = deps
    this.#folder = folder
    this.#headerPath = join(folder, HEADER_FILE)
    this.#marksPaths = MARKS_FILES.map((name) => join(folder, name))
  }

  /** The `disk` id of the open files. The directory may hold other files by now, or none. */
  get openDisk(): string | undefined {
    return this.#openDisk
  }

  /** Executes an operation. It never rejects, and returns errors as faults. */
  async perform(operation: DiskOperation): Promise<DiskResult> {
    try {
      return (await this.#performWithReserve(operation)) ?? DONE
    } catch (error) {
      if (isDiskFull(error)) return faultOf('full')
      const fields = { folder: this.#folder, operation: operation.type, error: String(error) }
      this.#deps.logger?.log('warn', 'storage:disk', fields)
      return faultOf(operation.type === 'read' && isDamage(error) ? 'damaged' : 'broken')
    }
  }

  /**
   * Returns the volume with the replica's snapshots, or undefined if it can have none. It opens the
   * files if no owner has. An owner that comes or goes closes the result.
   */
  openSnapshots(): Promise<SnapshotVolume | undefined> {
    return this.#turns.run(async () => {
      if (this.#blocks === undefined && (await mayHaveSnapshots(this.#folder)))
        this.#blocks = await this.#openBlocks({})
      return this.#snapshots
    })
  }

  /** Closes the files, unless an owner has them open. */
  closeSnapshots(): Promise<void> {
    return this.#turns.run(async () => {
      if (this.#openDisk === undefined) await this.#close()
    })
  }

  get #snapshots(): SnapshotVolume | undefined {
    // SAFETY: no other kind of volume has this method.
    return this.#blocks && 'takeSnapshot' in this.#blocks
      ? (this.#blocks as SnapshotVolume)
      : undefined
  }

  #openBlocks(size: Pick<FileVolumeOptions, 'sizeBytes'>): Promise<BlockVolume> {
    const { snapshotFormat } = this.#deps
    const options: SnapshotVolumeOptions = {
      ...size,
      ...(snapshotFormat && { snapshotFormat }),
      writer,
      onDropped: ({ name }) => this.#deps.onSnapshot?.(basename(this.#folder), name, 'dropped'),
    }
    return this.#deps.openBlocks(this.#folder, options)
  }

  get #volume(): BlockVolume {
    if (this.#blocks === undefined) throw new StorageClosedError()
    return this.#blocks
  }

  async #performWithReserve(operation: DiskOperation): Promise<DiskResult | void> {
    const { reserve } = this.#deps
    if (reserve && mayUseReserve(operation))
      return await reserve.use(() => this.#perform(operation))
    if (operation.type === 'write' || operation.type === 'zero') await reserve?.beforeWrite()
    return await this.#perform(operation)
  }

  async #perform(operation: DiskOperation): Promise<DiskResult | void> {
    switch (operation.type) {
      case 'open':
        return await this.#turns.run(() => this.#open(operation.sizeBytes, operation.hello))
      case 'save':
        return await this.#save(operation.header)
      case 'write':
        return await this.#volume.write(operation.offset, operation.bytes)
      case 'zero':
        return await this.#volume.writeZeroes(operation.offset, operation.length, {
          unmap: operation.mayUnmap,
        })
      case 'grow':
        if (operation.sizeBytes > this.#volume.sizeBytes)
          await this.#volume.resize(operation.sizeBytes)
        return
      case 'flush':
        return await this.#volume.flush()
      case 'read': {
        const bytes = new Uint8Array(operation.length)
        await this.#volume.read(operation.offset, bytes)
        return { type: 'data', bytes }
      }
      case 'extents':
        return {
          type: 'layout',
          extents: await this.#volume.extents(operation.offset, operation.length),
        }
      case 'hashes':
        return { type: 'hashed', hashes: await hashesOf(this.#volume, operation) }
      case 'mark':
        for (const region of operation.regions) this.#wanted.add(region)
        return await this.#saveMarks()
      case 'unmark':
        this.#wanted = new Set(operation.keep)
        return await this.#saveMarks()
      case 'lend':
        return await this.#lend(operation.loan, operation.marks)
      case 'recall': {
        const ending = this.#loan?.end()
        this.#loan = undefined
        return { type: 'marked', regions: (await ending) ?? [] }
      }
      case 'snapshot':
        if (this.#snapshots === undefined) return faultOf('broken')
        await this.#snapshots.takeSnapshot(operation.snapshot)
        return this.#deps.onSnapshot?.(basename(this.#folder), operation.snapshot, 'taken')
      case 'close':
        return await this.#turns.run(() => this.#close())
      case 'erase':
        return await this.#turns.run(() => this.#erase())
    }
  }

  async #erase(): Promise<void> {
    await this.#close()
    // Remove the header first, so whatever a crash leaves behind is not a replica.
    await removeFile(this.#headerPath)
    await rm(this.#folder, { recursive: true })
  }

  async #open(sizeBytes: number, hello?: Hello): Promise<DiskResult> {
    await openPrivateFolder(this.#folder)
    await this.#deps.reserve?.fill()
    const found = await readCopyHeader(this.#folder)
    if (found && hello && hello.epoch >= found.promised && abandonedIn(hello.disk) === found.disk) {
      await this.#close()
      await setAside(this.#folder, found.disk)
      return await this.#open(sizeBytes)
    }
    // The header is created last, so a file missing beside it is lost and must not pass for empty.
    if (found) await Promise.all(this.#marksPaths.map((path) => access(path)))
    // Files that were deleted, or hidden by a mount, must not pass for those of this header.
    if (found === undefined || found.disk !== this.#openDisk) await this.#close()
    // Snapshots that an interrupted erasure has left would read from another image.
    if (!found) await rm(join(this.#folder, SNAPSHOTS_FOLDER), { recursive: true, force: true })
    this.#blocks ??= await this.#openBlocks(found ? {} : { sizeBytes })
    for (const path of this.#marksPaths.slice(this.#marks.length)) {
      this.#marks.push(await RegionMarks.open(path, this.#blocks.sizeBytes, StorageFormatError))
      this.#wanted = new Set(this.#marks.flatMap(({ map }) => [...map]))
    }
    const header = found ?? { disk: newUid(this.#deps.random), promised: 0n, failedBoot: '' }
    // A killed process may have left the marks or the header only in the page cache.
    await this.#saveMarks()
    await (found ? syncFolder(this.#folder) : this.#save(header))
    this.#openDisk = header.disk
    const keepsSnapshots = this.#snapshots !== undefined
    return { type: 'opened', header, marks: [...this.#wanted], keepsSnapshots }
  }

  async #lend(loan: number, marks: ReadonlySet<number>): Promise<void> {
    const { thread } = this.#deps
    if (thread === undefined) return
    const { sizeBytes } = this.#volume
    const image = await lendImage(this.#volume)
    const mark = async (region: number): Promise<void> =>
      void (await this.#perform({ type: 'mark', regions: [region] }))
    try {
      const copy = basename(this.#folder)
      this.#loan = new BorrowedImage(thread, { loan, copy, image, sizeBytes, marks, mark })
    } catch (error) {
      await image.end({ hasFlushFailed: false })
      throw error
    }
  }

  async #save(header: ReplicaHeader): Promise<void> {
    const fields = { version: VERSION, ...header, promised: String(header.promised) }
    await replaceFile(this.#headerPath, encodeJson(fields))
  }

  async #saveMarks(): Promise<void> {
    if (this.#marks.length < MARKS_FILES.length) throw new StorageClosedError()
    const wanted = (): DiskMap => {
      const map = new DiskMap(this.#volume.sizeBytes, REGION_BYTES)
      for (const region of this.#wanted) map.add(region * REGION_BYTES, 1)
      return map
    }
    await Promise.all(this.#marks.map((marks) => marks.change(wanted)))
  }

  async #close(): Promise<void> {
    const closing = [
      ...this.#marks.splice(0).map((marks) => marks.close()),
      this.#blocks?.[Symbol.asyncDispose](),
    ] as const
    this.#blocks = this.#openDisk = undefined
    await Promise.all(closing)
  }
}

/** These operations need little space or free some, and can be repeated safely. */
const mayUseReserve = (operation: DiskOperation): boolean =>
  ['open', 'save', 'mark', 'unmark'].includes(operation.type) ||
  (operation.type === 'zero' && operation.mayUnmap)

/** An unreadable sector is repaired like a corrupt one, by rewriting it. */
const isDamage = (error: unknown): boolean =>
  error instanceof VolumeCorruptError || error instanceof VolumeIoError

async function hashesOf(volume: BlockVolume, range: Range): Promise<string[]> {
  const hashOf = (chunk: DiskWrite): string => Buffer.from(sumOfChunk(chunk)).toString('base64url')
  const chunks = [...partsOf(range, CHUNK_BYTES)]
  const [extent] = await volume.extents(range.offset, range.length)
  if (extent?.kind === 'hole' && extent.length === range.length) {
    return new Array<string>(chunks.length).fill(hashOf(range))
  }
  const hashes: string[] = []
  for (const chunk of chunks) {
    try {
      hashes.push(hashOf(await readChunk(volume, chunk)))
    } catch (error) {
      if (!isDamage(error)) throw error
      hashes.push(DAMAGED)
    }
  }
  return hashes
}

/** Renames a replica's directory, so that no owner opens it and no node erases it. */
export async function setAside(folder: string, disk: string): Promise<void> {
  await rename(folder, `${folder}.${disk}${SET_ASIDE}`)
  await syncFolder(dirname(folder))
}

/** Reads `copy.json`. Returns undefined if the directory holds no replica. */
async function readCopyHeader(folder: string): Promise<ReplicaHeader | undefined> {
  const path = join(folder, HEADER_FILE)
  const bytes = await readPrivateFile(path, HEADER_BYTES_MAX)
  return bytes && decodeHeader(path, bytes)
}

/** Reads the header, and checks that the replica has its files, and that none was cut short. */
export async function inspectReplica(
  folder: string,
): Promise<(ReplicaHeader & { readonly isComplete: boolean }) | undefined> {
  const header = await readCopyHeader(folder)
  if (header === undefined) return undefined
  const names = await readdir(folder)
  const hasFiles = [IMAGE_FILE, ...MARKS_FILES].every((one) => names.includes(one))
  return { ...header, isComplete: hasFiles && !(await isImageTruncated(folder)) }
}

async function mayHaveSnapshots(folder: string): Promise<boolean> {
  if ((await inspectReplica(folder))?.isComplete !== true) return false
  return (await readdir(folder)).includes(SNAPSHOTS_FOLDER)
}

function decodeHeader(path: string, bytes: Buffer): ReplicaHeader {
  try {
    const { version, disk, promised, failedBoot, mayBeAhead } = JSON.parse(
      bytes.toString(),
    ) as Record<string, unknown>
    if (version !== VERSION)
      throw new RangeError(`version must be ${VERSION}, got ${String(version)}`)
    if (
      typeof disk === 'string' &&
      typeof promised === 'string' &&
      typeof failedBoot === 'string'
    ) {
      return {
        disk,
        promised: BigInt(promised),
        failedBoot,
        ...(mayBeAhead === true && { mayBeAhead }),
      }
    }
    throw new TypeError('a field is missing')
  } catch (cause) {
    throw new StorageFormatError(`${path}: ${(cause as Error).message}`, { cause })
  }
}
