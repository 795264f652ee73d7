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
import { type BlockVolume, VolumeFencedError } from '@mycelium/interface'
import { AsyncDisposableStack } from '@mycelium/interface/disposal'
import { BLOCK_BYTES, PAGE_BYTES, REGION_BYTES } from './constants.ts'
import { VolumeLockedError, VolumeNotFoundError } from './errors.ts'
import { FileVolume, type FileVolumeInit, type VolumeWriter } from './file-volume.ts'
import type { ImageLoan } from './image-loan.ts'
import { createStoredFile } from './stored-file.ts'
import { decodeHeader, encodeHeader, HEADER_BYTES_MAX, type VolumeHeader } from './volume-header.ts'

export interface FileVolumeOptions {
  /**
   * Makes the volume if there is none, in bytes, a multiple of 4,096. One that is there keeps its
   * size.
   */
  readonly sizeBytes?: number
  /**
   * Who writes: a fencing lease fits. Older epochs are refused from then on, and nothing is written
   * once it is lost. Without it the volume can only be read.
   */
  readonly writer?: VolumeWriter
}

/** Files in the folder of a volume. */
const IMAGE = 'image'
const SUMS = 'sums'
const HEADER = 'volume.json'
const LOCK_PURPOSE = 'mycelium-volume'

/**
 * Opens the volume in a folder of its own (mode 0700), which nobody else can open meanwhile. Its
 * blocks are those of the file `image`: one that you put there is taken as it is.
 *
 * @throws {VolumeLockedError} `ERR_VOLUME_LOCKED`
 * @throws {VolumeNotFoundError} `ERR_VOLUME_NOT_FOUND`
 * @throws {VolumeFormatError} `ERR_VOLUME_FORMAT`
 * @throws {VolumeFencedError} `ERR_VOLUME_FENCED`: there was a newer writer
 * @throws {UnsafePathError} `ERR_DISK_UNSAFE_PATH`: others have access
 * @throws {RangeError} `sizeBytes` is no multiple of a block
 */
export async function openFileVolume(
  folder: string,
  options: FileVolumeOptions = {},
): Promise<BlockVolume> {
  return new FileVolume(await openVolumeFiles(folder, options))
}

/**
 * Flushes a volume of {@link openFileVolume} that has a writer, and lends its image.
 *
 * @throws {TypeError} it is another kind of volume
 */
export async function lendImage(volume: BlockVolume): Promise<ImageLoan> {
  const loan = volume instanceof FileVolume ? await volume.lend() : undefined
  if (loan === undefined) throw new TypeError(`volume must be one of files, got ${volume.id}`)
  return loan
}

/**
 * Whether the image in a folder ends before a region of 4 MiB that was written, as after a
 * truncation. It reads no block, and the volume may be open. Rejects as `stat` does for the image.
 */
export async function isImageTruncated(folder: string): Promise<boolean> {
  // The sums come first, because the image of an open volume may grow and be written meanwhile.
  const sums = await stat(join(folder, SUMS)).catch(() => ({ size: 0 }))
  const image = await stat(join(folder, IMAGE))
  return Math.ceil(sums.size / PAGE_BYTES) > Math.ceil(image.size / REGION_BYTES)
}

/** All that a {@link FileVolume} is made of. */
export async function openVolumeFiles(
  folder: string,
  { sizeBytes, writer }: FileVolumeOptions,
): Promise<FileVolumeInit> {
  if (sizeBytes !== undefined && !(sizeBytes >= 0 && sizeBytes % BLOCK_BYTES === 0)) {
    throw new RangeError(`sizeBytes must be a multiple of ${BLOCK_BYTES}, got ${sizeBytes}`)
  }
  // Looking for a volume must not make its folder.
  if (sizeBytes === undefined) {
    await access(join(folder, IMAGE)).catch(() => {
      throw new VolumeNotFoundError(folder)
    })
  }
  const real = await openPrivateFolder(folder)
  const release = await lockFolder(real, LOCK_PURPOSE)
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
    open.move() // all of it is the caller's now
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
    return { image: await createWholeFile(path, (file) => file.truncate(sizeBytes)), isNew: true }
  }
  const { size } = await found.stat()
  // An image from elsewhere may end with half a block.
  if (size % BLOCK_BYTES > 0) await found.truncate(size + BLOCK_BYTES - (size % BLOCK_BYTES))
  return { image: found, isNew: false }
}

/** @param regions - of the image that hold something, if there are no sums of them */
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
  // Without a header nobody knows of what these are the sums.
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
