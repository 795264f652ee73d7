/** Segment files, which are filled with zeros before frames are written into them. */
import type { FileHandle } from 'node:fs/promises'
import { join } from 'node:path'
import { readAll, writeAll } from '@mycelium/disk'
import { sealSegmentHead, segmentName } from '../core/log-segments.ts'
import { type DiskIdentity, formatOf } from './disk-format.ts'
import { createWholeFile, openPrivateFile } from './private-files.ts'

/**
 * The size of each synchronous write of zeros while the log is in use. Measured beside a loop of
 * durable 4 KiB writes (ext4 on virtio, busy machine): 64 KiB left their median at 0.5 ms. So did
 * 256 KiB, but it doubled the 99th percentile. 1 MiB raised the median to 1.7 ms, and syncing only
 * at the end to 5 to 15 ms. At this size, 16 MiB take 0.4 to 1.4 s.
 */
const BACKGROUND_BYTES = 64 * 2 ** 10
/** The size of each write of zeros while the log waits for it. 16 MiB took 0.2 s. */
const FOREGROUND_BYTES = 2 ** 20
const zeros = Buffer.alloc(FOREGROUND_BYTES)

export interface SegmentInit extends DiskIdentity {
  readonly folder: string
  readonly number: number
  /** The size of the file. */
  readonly bytes: number
}

/** Controls the writing of zeros in the background. */
export interface ZeroingInit {
  /** Returns true if the zeroing should stop early. */
  readonly isEnough: () => boolean
  /** Aborts the zeroing, which rejects with the signal's reason. */
  readonly signal: AbortSignal
}

/** Writes zeros, durably. */
export async function wipe(
  file: FileHandle,
  {
    from,
    to,
    background,
  }: {
    readonly from: number
    readonly to: number
    readonly background?: ZeroingInit
  },
): Promise<void> {
  const bytesMax = background === undefined ? FOREGROUND_BYTES : BACKGROUND_BYTES
  for (let at = from; at < to && !background?.isEnough();) {
    background?.signal.throwIfAborted()
    const length = Math.min(bytesMax, to - at)
    await writeAll(file, zeros.subarray(0, length), at)
    at += length
  }
}

/**
 * Durably creates an empty segment filled with zeros. Writing a frame then changes neither the
 * file's size nor its block map, so a single disk write makes it durable.
 *
 * @returns the file, whose writes are durable; the caller closes it
 */
export async function createSegment(
  init: SegmentInit,
  background?: ZeroingInit,
): Promise<FileHandle> {
  const { folder, number, bytes } = init
  const head = sealSegmentHead(init, formatOf(init))
  return await createWholeFile(join(folder, segmentName(number)), async (file) => {
    await writeAll(file, head, 0)
    await wipe(file, { from: head.length, to: bytes, ...(background && { background }) })
  })
}

/** Opens a segment and reads all of it. The caller closes the file. */
export async function openSegment(
  folder: string,
  number: number,
): Promise<{ readonly file: FileHandle; readonly bytes: Buffer<ArrayBuffer> } | undefined> {
  const file = await openPrivateFile(join(folder, segmentName(number)))
  if (file === undefined) return undefined
  try {
    const { size } = await file.stat()
    const bytes = Buffer.allocUnsafeSlow(size)
    return { file, bytes: bytes.subarray(0, await readAll(file, bytes, 0)) }
  } catch (error) {
    await file.close()
    throw error
  }
}
