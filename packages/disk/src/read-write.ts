/** Reads and writes that continue after a short transfer. */
import type { FileHandle } from 'node:fs/promises'
import { checkType } from '@mycelium/interface/arguments'

/** Writes all of `bytes` at the byte offset `position`. */
export async function writeAll(
  file: FileHandle,
  bytes: Uint8Array,
  position: number,
): Promise<void> {
  checkType('file', file, ['write'])
  checkTransfer(bytes, position)
  let done = 0
  while (done < bytes.length) {
    const { bytesWritten } = await file.write(bytes, done, bytes.length - done, position + done)
    if (bytesWritten === 0) throw new Error('nothing was written')
    done += bytesWritten
  }
}

/**
 * Reads into `bytes` until it is full or the file ends.
 *
 * @param position - the byte offset in the file
 * @returns the number of bytes read, which is short only at the end of the file
 */
export async function readAll(
  file: FileHandle,
  bytes: Uint8Array,
  position: number,
): Promise<number> {
  checkType('file', file, ['read'])
  checkTransfer(bytes, position)
  let done = 0
  while (done < bytes.length) {
    const { bytesRead } = await file.read(bytes, done, bytes.length - done, position + done)
    if (bytesRead === 0) break
    done += bytesRead
  }
  return done
}

function checkTransfer(bytes: Uint8Array, position: number): void {
  checkType('bytes', bytes, 'bytes')
  checkType('position', position, 'number')
}
