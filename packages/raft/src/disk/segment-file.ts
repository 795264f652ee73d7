/** Segments: files full of zeros that frames are written into. */
import type { FileHandle } from 'node:fs/promises'
import { join } from 'node:path'
import { readAll, writeAll } from '@mycelium/disk'
import { sealSegmentHead, segmentName } from '../core/log-segments.ts'
import { type DiskIdentity, formatOf } from './disk-format.ts'
import { createWholeFile, openPrivateFile } from './private-files.ts'

/**
 * Zeros written and synchronised at once, while a log goes on. Beside a loop of durable writes of 4
 * KiB (ext4 on virtio, busy machine) 64 KiB left their median at 0.5 ms, 256 KiB too, with twice
 * the 99th percentile; 1 MiB made it 1.7 ms, and zeros that were synchronised only at the end 5 to
 * 15 ms. 16 MiB take 0.4 to 1.4 s so.
 */
const BACKGROUND_BYTES = 64 * 2 ** 10
/** While everything waits for them: 16 MiB took 0.2 s. */
const FOREGROUND_BYTES = 2 ** 20
const zeros = Buffer.alloc(FOREGROUND_BYTES)

export interface SegmentInit extends DiskIdentity {
  readonly folder: string
  readonly number: number
  /** Of the file. */
  readonly bytes: number
}

/** How zeros are written, while something else is more urgent. */
export interface ZeroingInit {
  /** Ends it before the end, if that is better than to go on. */
  readonly isEnough: () => boolean
  /** Ends it, with its reason. */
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
 * Makes a segment without frames, durably, and full of zeros: a frame that is written into them
 * changes neither the size of the file nor where its blocks are, so one trip to the disk makes it
 * durable.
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

/** The file and all of its bytes. The caller closes it. */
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
