/** Copies the disk of a stopped VM between a host's directory and any other volume. */
import type { AbortOptions, BlockVolume, FencingEpoch, NodeId } from '@mycelium/interface'
import { copyData } from '@mycelium/volume'
import { holdsAll, type LastLease } from '../core/disk/disk-state.ts'
import type { DiskInit } from '../core/disk/disk-init.ts'
import { DiskError } from '../errors.ts'
import { readDiskState } from './disk-files.ts'
import { DiskFolder } from './disk-folder.ts'

export interface DiskCopyOptions extends AbortOptions {
  /** Is called after each part of the disk, empty or not. */
  readonly onProgress?: () => void
}

/**
 * Durably copies this host's copy of a disk to a blank volume of the same size. Rejects with
 * `ERR_VOLUME_LOCKED` while the disk is open, and with the errors of the files and the volume.
 *
 * @returns false, with nothing written, if this copy lacks some of what the guest wrote
 */
export async function exportDisk(
  init: DiskInit,
  target: BlockVolume,
  { last, self, ...options }: DiskCopyOptions & { readonly last: LastLease; readonly self: NodeId },
): Promise<boolean> {
  // Opening a missing disk would create its files.
  await using folder = (await readDiskState(init)) && (await DiskFolder.open(init))
  if (folder === undefined || !holdsAll(folder.state, last, self)) return false
  await copyDisk(folder.volume, target, options)
  return true
}

/**
 * Copies a volume to a new directory on this host. The copy is valid only once all of it is
 * durable. Rejects with the errors of the files and the volume.
 *
 * @param epoch - the fencing epoch of the last lease on the VM
 */
export async function importDisk(
  source: BlockVolume,
  init: DiskInit,
  { epoch, ...options }: DiskCopyOptions & { readonly epoch: FencingEpoch },
): Promise<void> {
  await using folder = await DiskFolder.open(init)
  await folder.beginFilling()
  await copyDisk(source, folder.volume, options)
  await folder.adopt(epoch)
}

async function copyDisk(
  source: BlockVolume,
  target: BlockVolume,
  options: DiskCopyOptions,
): Promise<void> {
  if (target.sizeBytes !== source.sizeBytes)
    throw new DiskError(`the disk has ${source.sizeBytes} bytes, and its copy ${target.sizeBytes}`)
  await copyData(source, target, options)
}
