import { access, type FileHandle, stat } from 'node:fs/promises'
import { basename, join } from 'node:path'
import {
  createWholeFile,
  lockFolder,
  openPrivateFile,
  openPrivateFolder,
  readPrivateFile,
  replaceFile,
} from '@mycelium/disk'
import { type BlockVolume, type Closable, VolumeFencedError } from '@mycelium/interface'
import { checkFields, checkType, givenOptions } from '@mycelium/interface/arguments'
import { BLOCK_BYTES, PAGE_BYTES, REGION_BYTES } from './constants.ts'
import { VolumeFormatError, VolumeLockedError, VolumeNotFoundError } from './errors.ts'
import { FileVolume, type FileVolumeInit, type VolumeWriter } from './file-volume.ts'
import type { ImageLoan } from './image-loan.ts'
import { LayeredVolume } from './snapshots/layered-volume.ts'
import { type SnapshotFiles, snapshotFilesIn } from './snapshots/snapshot-files.ts'
import { createStoredFile } from './stored-file.ts'
import { decodeHeader, encodeHeader, HEADER_BYTES_MAX, type VolumeHeader } from './volume-header.ts'

export interface FileVolumeOptions {
  /**
   * The size with which to create a missing volume, a multiple of 4,096. An existing volume keeps
   * its size.
   */
  readonly sizeBytes?: number
  /**
   * The writer, such as a fencing lease. Older epochs are refused from then on, and writes stop
   * once it is lost. Without it the volume is read-only.
   */
  readonly writer?: VolumeWriter
  /**
   * Whether the directory lies inside another locked one. See `lockFolder` of `@mycelium/disk`.
   * @default false
   */
  readonly isNested?: boolean
}

/** The files in a volume's directory. */
const IMAGE = 'image'
const SUMS = 'sums'
const HEADER = 'volume.json'
const LOCK_PURPOSE = 'mycelium-volume'

/**
 * Opens and locks the volume in its own directory (mode 0700). The blocks are in the file `image`;
 * an image that you put there is adopted as it is.
 *
 * @throws {VolumeLockedError} `ERR_VOLUME_LOCKED`
 * @throws {VolumeNotFoundError} `ERR_VOLUME_NOT_FOUND`
 * @throws {VolumeFormatError} `ERR_VOLUME_FORMAT`, also for a writer if it has snapshots
 * @throws {VolumeFencedError} `ERR_VOLUME_FENCED`: there was a newer writer
 * @throws {UnsafePathError} `ERR_DISK_UNSAFE_PATH`: other users have access
 * @throws {RangeError} `sizeBytes` is not a multiple of the block size
 */
export async function openFileVolume(
  folder: string,
  given: FileVolumeOptions = {},
): Promise<BlockVolume & Closable> {
  checkType('folder', folder, 'string')
  const options = givenOptions('openFileVolume', given, {
    isNested: 'boolean?',
    sizeBytes: 'number?',
    writer: 'object?',
  })
  await using stack = new AsyncDisposableStack()
  const volume = stack.use(new FileVolume(await openVolumeFiles(folder, options)))
  const { entries = [], rollback } = (await snapshotFilesIn(folder).readCatalog()) ?? {}
  // A write would change the snapshots too, and a read would show half of a rollback.
  if (options.writer ? entries.length > 0 : rollback !== undefined)
    throw new VolumeFormatError(folder, 'it has snapshots, so open it with openSnapshotVolume')
  stack.move()
  return volume
}

/**
 * Flushes a writable volume from {@link openFileVolume} or `openSnapshotVolume`, and lends out its
 * image.
 *
 * @throws {TypeError} it is another kind of volume
 */
export async function lendImage(volume: BlockVolume): Promise<ImageLoan> {
  const canLend = volume instanceof FileVolume || volume instanceof LayeredVolume
  const loan = canLend ? await volume.lend() : undefined
  if (loan === undefined) throw new TypeError(`volume must be a file volume, got ${volume.id}`)
  return loan
}

/**
 * Resolves to true if a directory's image ends before a 4 MiB region that was written, as after a
 * truncation. It reads no blocks, and the volume may be open. Rejects if `stat` of the image fails.
 */
export async function isImageTruncated(folder: string): Promise<boolean> {
  // Check `sums` first, because the image of an open volume may grow and be written meanwhile.
  const sums = await stat(join(folder, SUMS)).catch(() => ({ size: 0 }))
  const image = await stat(join(folder, IMAGE))
  return Math.ceil(sums.size / PAGE_BYTES) > Math.ceil(image.size / REGION_BYTES)
}

/** Opens and locks the files that a {@link FileVolume} needs. */
export async function openVolumeFiles(
  folder: string,
  { sizeBytes, writer, isNested = false }: FileVolumeOptions,
): Promise<FileVolumeInit> {
  if (writer !== undefined)
    checkFields('writer', writer, { epoch: 'bigint|number', lost: 'signal?' })
  if (sizeBytes !== undefined && !(sizeBytes >= 0 && sizeBytes % BLOCK_BYTES === 0)) {
    throw new RangeError(`sizeBytes must be a multiple of ${BLOCK_BYTES}, got ${sizeBytes}`)
  }
  // Looking for a volume must not create its directory.
  if (sizeBytes === undefined) {
    await access(join(folder, IMAGE)).catch(() => {
      throw new VolumeNotFoundError(folder)
    })
  }
  const real = await openPrivateFolder(folder)
  const release = await lockFolder(real, LOCK_PURPOSE, { isNested })
  if (release === undefined) throw new VolumeLockedError(folder)
  const open = new AsyncDisposableStack()
  open.defer(release)
  try {
    const { image, isNew } = await openImage(real, sizeBytes)
    open.defer(() => image.close())
    const { size } = await image.stat()
    const regions = isNew ? 0 : Math.ceil(size / REGION_BYTES)
    const id = basename(real)
    const { sums, foreignRegions } = await openSums(real, { id, regions, writer })
    open.move() // the caller owns these resources now
    const files = { image: createStoredFile(image), sums: createStoredFile(sums) }
    return { id, ...files, sizeBytes: size, foreignRegions, writer, release }
  } catch (error) {
    await open.disposeAsync()
    throw error
  }
}

async function openImage(
  folder: string,
  sizeBytes: number | undefined,
): Promise<{ readonly image: FileHandle; readonly isNew: boolean }> {
  const path = join(folder, IMAGE)
  const found = await openPrivateFile(path, { access: 'write' })
  if (found === undefined) {
    if (sizeBytes === undefined) throw new VolumeNotFoundError(folder)
    await loseSnapshots(snapshotFilesIn(folder))
    return { image: await createWholeFile(path, (file) => file.truncate(sizeBytes)), isNew: true }
  }
  const { size } = await found.stat()
  // An imported image may end with a partial block.
  if (size % BLOCK_BYTES > 0) await found.truncate(size + BLOCK_BYTES - (size % BLOCK_BYTES))
  return { image: found, isNew: false }
}

/** A snapshot reads its unchanged data from the image, so it must not outlast a missing image. */
async function loseSnapshots(files: SnapshotFiles): Promise<void> {
  const catalog = await files.readCatalog()
  if (catalog === undefined) return
  for (const name of await files.list()) await files.remove(name)
  // The entries stay, so that the next open reports them as dropped.
  await files.writeCatalog({ entries: catalog.entries })
}

/** @param regions - the number of regions that hold data, used if there are no checksums yet */
async function openSums(
  folder: string,
  {
    id,
    regions,
    writer,
  }: {
    readonly id: string
    readonly regions: number
    readonly writer: VolumeWriter | undefined
  },
): Promise<{ readonly sums: FileHandle; readonly foreignRegions: number }> {
  const [headerPath, sumsPath] = [join(folder, HEADER), join(folder, SUMS)]
  const bytes = await readPrivateFile(headerPath, HEADER_BYTES_MAX)
  const header = bytes && decodeHeader(headerPath, bytes)
  const newest = header?.writer ?? 0n
  if (writer !== undefined && writer.epoch < newest) throw new VolumeFencedError(id)
  // Without a header, the checksums may belong to another image.
  const known = header && (await openPrivateFile(sumsPath, { access: 'write' }))
  const next: VolumeHeader = {
    writer: writer?.epoch ?? newest,
    foreignRegions: known === undefined ? regions : (header?.foreignRegions ?? regions),
  }
  const sums = known ?? (await createWholeFile(sumsPath, new Uint8Array()))
  try {
    if (known === undefined || next.writer !== newest) {
      await replaceFile(headerPath, encodeHeader(next))
    }
    return { sums, foreignRegions: next.foreignRegions }
  } catch (error) {
    await sums.close()
    throw error
  }
}
