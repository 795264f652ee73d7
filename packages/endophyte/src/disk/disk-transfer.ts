/** Copies the disk of a stopped VM from one of its hosts to another. */
import { rm } from 'node:fs/promises'
import { removeFile } from '@mycelium/disk'
import type { BulkChannel, FencingEpoch, NodeId } from '@mycelium/interface'
import { CHUNK_BYTES_MAX } from '@mycelium/ram'
import { chunksOf, groupChunks } from '@mycelium/storage'
import { DiskMap, REGION_BYTES } from '@mycelium/storage/core'
import { holdsAll, type LastLease } from '../core/disk-state.ts'
import { type DiskWrite, groupWrites } from '../core/disk-write.ts'
import type { DiskInit } from '../core/qemu-command.ts'
import { DiskError } from '../errors.ts'
import { diskPathsIn, readDiskState, statIfThere } from './disk-files.ts'
import { DiskFolder } from './disk-folder.ts'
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
 * the first message arrives. The new one is valid only once all of it is durable.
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
  try {
    for await (const { bytes } of channel.receive()) {
      const message = decodeDiskMessage(bytes, init.sizeBytes)
      if (message.type !== 'writes') break
      folder ??= await openEmpty(init)
      if (message.writes.length > 0) {
        await folder.write(message.writes)
        continue
      }
      // This copy has no history, so the next resync must compare all of it.
      await folder.markAll()
      return await folder.use(epoch)
    }
    throw new DiskError(`${channel.remote} did not send all of the disk`)
  } finally {
    await folder?.[Symbol.asyncDispose]()
  }
}

async function openEmpty(init: DiskInit): Promise<DiskFolder> {
  const { state, volume } = diskPathsIn(init.folder)
  if (await statIfThere(state)) await removeFile(state)
  await rm(volume, { recursive: true, force: true })
  return await DiskFolder.open(init)
}
