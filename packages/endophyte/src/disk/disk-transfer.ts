/** Copies the disk of a stopped VM from one of its hosts to another. */
import type { BlockVolume, BulkChannel, FencingEpoch, NodeId } from '@mycelium/interface'
import { CHUNK_BYTES_MAX } from '@mycelium/ram'
import { chunksOf, groupChunks } from '@mycelium/storage'
import { DiskMap, REGION_BYTES } from '@mycelium/storage/core'
import { holdsAll, type LastLease } from '../core/disk/disk-state.ts'
import { type DiskWrite, groupWrites } from '../core/disk/disk-write.ts'
import type { DiskInit } from '../core/disk/disk-init.ts'
import { DiskError } from '../errors.ts'
import { readDiskState } from './disk-files.ts'
import { DiskFolder } from './disk-folder.ts'
import { openBlank, openUnlessDamaged } from './replace-disk.ts'
import { sparseReader } from './sparse-reader.ts'
import { decodeDiskMessage, encodeDiskMessage, HEAD_BYTES } from './wire.ts'

/**
 * Sends the non-empty chunks of a disk, and then an empty message. Nobody else can open the disk
 * until this ends. Abort the channel to cancel it.
 *
 * Rejects with `ERR_ENDOPHYTE_DISK` if this copy lacks some of what the guest wrote under `last`,
 * and with the errors of the files and the channel.
 */
export async function sendDisk(
  channel: BulkChannel,
  init: DiskInit,
  { last, self }: { readonly last: LastLease; readonly self: NodeId },
): Promise<void> {
  // Opening a missing disk would create its files.
  await using folder = (await readDiskState(init)) && (await DiskFolder.open(init))
  if (folder === undefined || !holdsAll(folder.state, last, self)) {
    throw new DiskError(`${self} has no complete copy of the disk`)
  }
  const send = (writes: readonly DiskWrite[]): Promise<void> =>
    channel.send(encodeDiskMessage({ type: 'writes', epoch: 0, writes }))
  const { sizeBytes } = init
  const bytesMax = Math.min(channel.messageBytesMax, CHUNK_BYTES_MAX) - HEAD_BYTES
  const limits = { bytesMax, blockBytes: folder.volume.blockBytes }
  const read = sparseReader(folder.volume)
  for (const chunks of groupChunks(chunksOf(DiskMap.full(sizeBytes, REGION_BYTES), sizeBytes))) {
    const writes = (await read(chunks)).filter(({ bytes }) => bytes !== undefined)
    for (const group of groupWrites(writes, limits)) if (group.length > 0) await send(group)
  }
  await send([])
}

/**
 * Replaces this host's copy of a disk with what {@link sendDisk} sends. The old copy is kept until
 * the first message arrives. The new one is valid only once all of it is durable. Snapshots stay.
 *
 * Rejects with `ERR_ENDOPHYTE_DISK` if the channel ends early, and with the errors of the files and
 * the channel.
 *
 * @param epoch - the fencing epoch of the last lease on the VM
 */
export async function receiveDisk(
  channel: BulkChannel,
  init: DiskInit,
  epoch: FencingEpoch,
): Promise<void> {
  let folder: DiskFolder | undefined
  let doneBytes = 0
  try {
    for await (const { bytes } of channel.receive()) {
      const message = decodeDiskMessage(bytes, init.sizeBytes)
      if (message.type !== 'writes') break
      folder ??= await openForFilling(init)
      doneBytes = await overwrite(folder, message.writes, doneBytes)
      if (message.writes.length === 0) return await folder.adopt(epoch)
    }
    throw new DiskError(`${channel.remote} did not send all of the disk`)
  } finally {
    await folder?.[Symbol.asyncDispose]()
  }
}

/** Opens the old copy if it has snapshots, which may be the only ones, and else a blank one. */
async function openForFilling(init: DiskInit): Promise<DiskFolder> {
  // The copy may be replaced because it is damaged.
  const old = await openUnlessDamaged(init)
  if (old === undefined || old.volume.snapshots.length === 0) {
    await old?.[Symbol.asyncDispose]()
    return await openBlank(init)
  }
  await old.beginFilling().catch(async (error: unknown) => {
    await old[Symbol.asyncDispose]()
    throw error
  })
  return old
}

/**
 * Applies the next writes of a transfer, and zeroes the gaps before them or, if there are none, the
 * rest of the disk. With snapshots, it leaves equal data alone, which they would have to save.
 *
 * @returns the offset up to which the disk is done
 */
async function overwrite(
  folder: DiskFolder,
  writes: readonly DiskWrite[],
  start: number,
): Promise<number> {
  const { volume } = folder
  let end = start
  for (const write of writes) {
    const { offset, length, bytes } = write
    if (offset > end) await volume.writeZeroes(end, offset - end)
    end = offset + length
    if (bytes && volume.snapshots.length > 0 && (await hasAt(volume, offset, bytes))) continue
    await folder.write([write])
  }
  if (writes.length === 0) await volume.writeZeroes(end, volume.sizeBytes - end)
  return end
}

/** Returns false also if the range is damaged, so that it is written. */
async function hasAt(volume: BlockVolume, offset: number, bytes: Uint8Array): Promise<boolean> {
  const found = Buffer.alloc(bytes.length)
  return await volume.read(offset, found).then(
    () => found.equals(bytes),
    () => false,
  )
}
