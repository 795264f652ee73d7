/** Read-only volumes over bytes, a file or any other source. */
import { open } from 'node:fs/promises'
import {
  type AbortOptions,
  type BlockVolume,
  checkBlockRange,
  type Closable,
  VolumeClosedError,
  VolumeIoError,
  VolumeReadOnlyError,
} from '@mycelium/interface'
import { checkType } from '@mycelium/interface/arguments'
import { BLOCK_BYTES } from './constants.ts'

export interface VolumeSource {
  readonly id: string
  /** The size of the content, which need not be a whole number of blocks. */
  readonly contentBytes: number
  /** Fills `target`. The range is always within the content. */
  read(offset: number, target: Uint8Array, options: AbortOptions): Promise<void>
  /** Without this, everything counts as data. */
  extents?(offset: number, length: number): Awaited<ReturnType<BlockVolume['extents']>>
  close?(): Promise<void>
}

/** Returns a volume with the content of `source`, padded with zeroes to whole blocks. */
export function createReadOnlyVolume(source: VolumeSource): BlockVolume & Closable {
  const { id, contentBytes } = source
  const sizeBytes = Math.ceil(contentBytes / BLOCK_BYTES) * BLOCK_BYTES
  let isClosed = false
  const check = (offset: number, length: number, { signal }: AbortOptions): void => {
    signal?.throwIfAborted()
    if (isClosed) throw new VolumeClosedError(id)
    checkBlockRange({ sizeBytes, blockBytes: BLOCK_BYTES }, offset, length)
  }
  const refuse = (): Promise<never> => Promise.reject(new VolumeReadOnlyError(id))
  const close = async (): Promise<void> => {
    isClosed = true
    await source.close?.()
  }
  return {
    ...{ id, sizeBytes, blockBytes: BLOCK_BYTES },
    ...{ write: refuse, writeZeroes: refuse, discard: refuse, resize: refuse },
    read: async (offset, target, options = {}) => {
      check(offset, target.length, options)
      if (target.length === 0) return
      target.fill(0, contentBytes - offset)
      await source.read(offset, target.subarray(0, contentBytes - offset), options)
    },
    extents: async (offset, length, options = {}) => {
      check(offset, length, options)
      return length === 0 ? [] : (source.extents?.(offset, length) ?? [{ length, kind: 'data' }])
    },
    flush: async (options = {}) => check(0, 0, options),
    close,
    [Symbol.asyncDispose]: close,
  }
}

/** Returns a read-only volume over `bytes`, padded with zeroes. The bytes are not copied. */
export function bytesAsVolume(bytes: Uint8Array): BlockVolume {
  checkType('bytes', bytes, 'bytes')
  return createReadOnlyVolume({
    id: 'bytes',
    contentBytes: bytes.length,
    read: async (offset, target) => target.set(bytes.subarray(offset, offset + target.length)),
  })
}

/**
 * Opens a regular file as a read-only volume, padded with zeroes. A read rejects with
 * `ERR_VOLUME_IO` if the file has shrunk. Errors of the file system pass through.
 */
export async function openFileAsVolume(
  path: string,
): Promise<BlockVolume & Closable & { readonly fileBytes: number }> {
  checkType('path', path, 'string')
  const file = await open(path)
  try {
    const stats = await file.stat()
    if (!stats.isFile()) throw new RangeError(`path must be a regular file, got ${path}`)
    const volume = createReadOnlyVolume({
      id: path,
      contentBytes: stats.size,
      read: async (offset, target) => {
        for (let done = 0; done < target.length;) {
          const { bytesRead } = await file.read(target, done, target.length - done, offset + done)
          if (bytesRead === 0) throw new VolumeIoError(path, 'the file has shrunk')
          done += bytesRead
        }
      },
      close: () => file.close(),
    })
    return { ...volume, fileBytes: stats.size }
  } catch (error) {
    await file.close()
    throw error
  }
}
