/** Copies the disk of a stopped VM between a host's directory and any other volume. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { AbortOptions, BlockVolume, FencingEpoch, NodeId } from '@mycelium/interface'
import { holdsAll, type LastLease } from '../core/disk-state.ts'
import type { DiskInit } from '../core/qemu-command.ts'
import { DiskError } from '../errors.ts'
import { readDiskState } from './disk-files.ts'
import { DiskFolder } from './disk-folder.ts'

/** The size of one read and write. */
const COPY_BYTES = 2 ** 20
/** How far ahead one extent query looks. */
const AHEAD_BYTES = 64 * 2 ** 20
/** The most data between two flushes, so that none takes long enough to look like a hang. */
const UNFLUSHED_BYTES_MAX = 128 * 2 ** 20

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
  await copyData(folder.volume, target, options)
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
  await copyData(source, folder.volume, options)
  // This copy has no history, so the next resync must compare all of it.
  await folder.markAll()
  await folder.use(epoch)
}

async function copyData(
  source: BlockVolume,
  target: BlockVolume,
  { onProgress, ...options }: DiskCopyOptions,
): Promise<void> {
  const { sizeBytes } = source
  if (target.sizeBytes !== sizeBytes)
    throw new DiskError(`the disk has ${sizeBytes} bytes, and its copy ${target.sizeBytes}`)
  const [buffer, zeroes] = [Buffer.alloc(COPY_BYTES), Buffer.alloc(COPY_BYTES)]
  let unflushedBytes = 0
  for (let offset = 0; offset < sizeBytes; onProgress?.()) {
    const restBytes = sizeBytes - offset
    const [extent] = await source.extents(offset, Math.min(AHEAD_BYTES, restBytes), options)
    if (extent !== undefined && extent.kind !== 'data') {
      offset += extent.length
      await nextTurn() // skipping terabytes must not keep leases from being renewed
      continue
    }
    const part = buffer.subarray(0, restBytes)
    await source.read(offset, part, options)
    if (!part.equals(zeroes.subarray(0, restBytes))) await target.write(offset, part, options)
    offset += part.length
    unflushedBytes += part.length
    if (unflushedBytes < UNFLUSHED_BYTES_MAX) continue
    await target.flush(options)
    unflushedBytes = 0
  }
  await target.flush(options)
}
