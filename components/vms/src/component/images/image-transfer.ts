/**
 * Transfers an image between nodes: first the sizes, then the kernel and initrd, then the disk's
 * non-zero parts.
 */
import { createReadStream } from 'node:fs'
import { open, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { NotReadyError } from '@mycelium/component'
import { writeAll } from '@mycelium/disk'
import { type BootImage, readSparse } from '@mycelium/images'
import type { BulkChannel, BulkMessage } from '@mycelium/interface'
import * as z from 'zod'

/** The size limit of a kernel or initrd, both of which must fit into the guest's memory. */
const FILE_BYTES_MAX = 4 * 2 ** 30
/** The size limit of a disk, which is the largest that a VM can have. */
const DISK_BYTES_MAX = 64 * 2 ** 40
/** The size of the offset before each piece of a disk. All-zero pieces are not sent. */
const OFFSET_BYTES = 8
/** The size of a piece, if the channel allows it. Both ends hold several copies of one. */
const PIECE_BYTES = 2 ** 20
/**
 * The most pieces that are unacknowledged, which is enough for 1 Gbit/s at a round trip of 100 ms.
 * The channel alone would buffer 64 MiB for each node that fetches an image.
 */
export const PIECES_MAX = 12

const sizes = z.object({
  kernelArguments: z.string().max(4_096),
  kernelBytes: z.int().min(1).max(FILE_BYTES_MAX),
  initrdBytes: z.int().min(1).max(FILE_BYTES_MAX),
  diskBytes: z.int().min(1).max(DISK_BYTES_MAX).optional(),
})

export async function sendImage(image: BootImage, channel: BulkChannel): Promise<void> {
  const { kernelPath, initrdPath, kernelArguments, diskPath } = image
  const head = {
    kernelArguments,
    kernelBytes: await bytesOf(kernelPath),
    initrdBytes: await bytesOf(initrdPath),
    ...(diskPath !== undefined && { diskBytes: await bytesOf(diskPath) }),
  }
  await channel.send(Buffer.from(JSON.stringify(head)))
  const underWay: Promise<void>[] = []
  const pieceBytes = Math.min(PIECE_BYTES, channel.messageBytesMax - OFFSET_BYTES)
  for await (const piece of piecesOf(image, pieceBytes)) {
    const { promise, resolve: onReleased } = Promise.withResolvers<void>()
    await channel.send(piece, { onReleased })
    if (underWay.push(promise) === PIECES_MAX) await underWay.shift()
  }
}

/**
 * Receives an image into new files in the directory.
 *
 * @throws {NotReadyError} the peer sends nothing or invalid data
 */
export async function receiveImage(channel: BulkChannel, folder: string): Promise<BootImage> {
  const pieces = channel.receive()
  const first = await pieces.next()
  if (first.done === true) throw new NotReadyError(`${channel.remote} does not have it`)
  const text = Buffer.from(first.value.bytes).toString()
  const { kernelArguments, kernelBytes, initrdBytes, diskBytes } = sizes.parse(JSON.parse(text))
  const [kernelPath, initrdPath] = [join(folder, 'kernel'), join(folder, 'initrd')]
  await keep(kernelPath, pieces, kernelBytes)
  await keep(initrdPath, pieces, initrdBytes)
  const files = { kernelPath, initrdPath, kernelArguments }
  if (diskBytes === undefined) return files
  const diskPath = join(folder, 'disk')
  await keepDisk(diskPath, pieces, diskBytes)
  return { ...files, diskPath }
}

async function bytesOf(path: string): Promise<number> {
  return (await stat(path)).size
}

/** Yields the messages that follow the sizes. */
async function* piecesOf(
  { kernelPath, initrdPath, diskPath }: BootImage,
  pieceBytes: number,
): AsyncIterable<Buffer> {
  for (const path of [kernelPath, initrdPath])
    yield* createReadStream(path, { highWaterMark: pieceBytes })
  if (diskPath !== undefined) yield* diskPiecesOf(diskPath, pieceBytes)
}

/** Writes the next `bytes` bytes from the channel into a new file. */
async function keep(
  path: string,
  pieces: AsyncGenerator<BulkMessage, void, undefined>,
  bytes: number,
): Promise<void> {
  await using file = await open(path, 'wx', 0o600)
  for (let left = bytes; left > 0;) {
    const piece = await pieces.next()
    if (piece.done === true || piece.value.bytes.length > left) {
      throw new NotReadyError('the received image is damaged')
    }
    await writeAll(file, piece.value.bytes, bytes - left)
    left -= piece.value.bytes.length
  }
}

async function* diskPiecesOf(path: string, chunkBytes: number): AsyncIterable<Buffer> {
  let offset = 0
  for await (const piece of readSparse(path, { chunkBytes })) {
    if (typeof piece === 'number') {
      offset += piece
      continue
    }
    const head = Buffer.alloc(OFFSET_BYTES)
    head.writeBigUInt64BE(BigInt(offset))
    offset += piece.length
    yield Buffer.concat([head, piece])
  }
}

/** Writes the pieces of a disk until the channel ends. They must come in ascending order. */
async function keepDisk(
  path: string,
  pieces: AsyncGenerator<BulkMessage, void, undefined>,
  bytes: number,
): Promise<void> {
  await using file = await open(path, 'wx', 0o600)
  await file.truncate(bytes)
  let end = 0
  for await (const { bytes: message } of pieces) {
    const piece = Buffer.from(message.buffer, message.byteOffset, message.length)
    const offset = piece.length > OFFSET_BYTES ? Number(piece.readBigUInt64BE()) : -1
    const content = piece.subarray(OFFSET_BYTES)
    if (offset < end || offset + content.length > bytes) {
      throw new NotReadyError('the disk of the received image is damaged')
    }
    end = offset + content.length
    await writeAll(file, content, offset)
  }
}
