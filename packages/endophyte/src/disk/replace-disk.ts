/** Opens a copy of a disk that is about to be replaced, and so may be damaged. */
import { rm } from 'node:fs/promises'
import { removeFile } from '@mycelium/disk'
import { VolumeLockedError } from '@mycelium/volume'
import type { DiskInit } from '../core/disk/disk-init.ts'
import { diskPathsIn, statIfThere } from './disk-files.ts'
import { DiskFolder } from './disk-folder.ts'

/** Like {@link DiskFolder.open}, but returns undefined for any error but `ERR_VOLUME_LOCKED`. */
export async function openUnlessDamaged(init: DiskInit): Promise<DiskFolder | undefined> {
  return await DiskFolder.open(init).catch((error: unknown) => {
    if (error instanceof VolumeLockedError) throw error
    return undefined
  })
}

/** Like {@link DiskFolder.open}, but first deletes the disk's content and its snapshots. */
export async function openBlank(init: DiskInit): Promise<DiskFolder> {
  // The files of a disk that is in use must stay.
  await (await openUnlessDamaged(init))?.[Symbol.asyncDispose]()
  const { state, volume } = diskPathsIn(init.folder)
  if (await statIfThere(state)) await removeFile(state)
  await rm(volume, { recursive: true, force: true })
  return await DiskFolder.open(init)
}
