/** Recognises a full disk, and a disk that has room again. */
import { statfs } from 'node:fs/promises'
import { dirname } from 'node:path'
import { diskRefusalOf } from '@mycelium/disk'
import { DiskFullError } from '@mycelium/raft'

/** The free space with which a replica tries again: one segment of its log. */
const ROOM_BYTES = 16 * 2 ** 20

export const isDiskFull = (error: unknown): boolean => diskRefusalOf(error)?.kind === 'full'

/** Returns whether the disk of a directory has room. The directory itself may be missing. */
export async function hasRoom(folder: string): Promise<boolean> {
  const { bavail, bsize } = await statfs(folder).catch(() => statfs(dirname(folder)))
  return bavail * bsize >= ROOM_BYTES
}

/** Gives any error of a full disk the code `ERR_RAFT_DISK_FULL`, and returns others unchanged. */
export function withDiskFullCode(directory: string, error: unknown): unknown {
  if (error instanceof DiskFullError || !isDiskFull(error)) return error
  return new DiskFullError(directory, { cause: error })
}
