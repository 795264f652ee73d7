/** A replica's side of the requests about its snapshots. */
import { type Logger, VolumeClosedError, VolumeCorruptError } from '@mycelium/interface'
import { retry } from '@mycelium/interface/system'
import { SnapshotNotFoundError, type SnapshotVolume } from '@mycelium/volume'
import { CHUNK_BYTES } from '../chunks.ts'
import type { ReplicaFolder } from './replica-folder.ts'
import { DONE, faultOf, type Range, type Reply, type SnapshotRequest } from '../core/messages.ts'

/** How often a request is tried while owners that come and go close the files under it. */
const TRIES_MAX = 4

/** Executes a request. It never rejects, and returns errors as faults. */
export async function serveSnapshots(
  files: ReplicaFolder,
  request: SnapshotRequest,
  logger: Logger | undefined,
): Promise<Reply> {
  const isTransient = (error: unknown): boolean => error instanceof VolumeClosedError
  try {
    return await retry({ isTransient, triesMax: TRIES_MAX }, async () =>
      perform(await files.openSnapshots(), request),
    )
  } catch (error) {
    if (error instanceof SnapshotNotFoundError) return faultOf('missing')
    logger?.log('warn', 'storage:disk', { operation: request.type, error: String(error) })
    return faultOf(error instanceof VolumeCorruptError ? 'damaged' : 'broken')
  }
}

async function perform(
  volume: SnapshotVolume | undefined,
  request: SnapshotRequest,
): Promise<Reply> {
  if (request.type === 'snapshot-list')
    return { type: 'listed', snapshots: volume?.snapshots.map(({ name }) => name) ?? [] }
  if (volume === undefined) return faultOf('missing')
  switch (request.type) {
    case 'snapshot-remove':
      await volume.removeSnapshot(request.snapshot)
      return DONE
    case 'snapshot-read': {
      const bytes = new Uint8Array(request.length)
      await volume.openSnapshot(request.snapshot).read(request.offset, bytes)
      return { type: 'data', bytes }
    }
    case 'snapshot-extents': {
      const snapshot = volume.openSnapshot(request.snapshot)
      return { type: 'layout', extents: await snapshot.extents(request.offset, request.length) }
    }
    case 'snapshot-check': {
      const range = await volume.checkSnapshot(request.snapshot, request.offset)
      return range ? { type: 'checked', ...range } : DONE
    }
    case 'snapshot-repair':
      await volume.repairSnapshot(request.snapshot, request.offset, request.bytes)
      return DONE
    case 'snapshot-changes': {
      const order = volume.snapshots.map(({ name }) => name)
      const isOlder = order.indexOf(request.since) < order.indexOf(request.snapshot)
      const { since, snapshot } = request
      const changes = await (isOlder
        ? volume.changesSince(since, { to: snapshot })
        : volume.changesSince(snapshot, { to: since }))
      return { type: 'data', bytes: chunkBitsOf(changes, request) }
    }
  }
}

/** Returns a bit for each chunk of `within`, lowest first, which is set if a change overlaps it. */
function chunkBitsOf(changes: readonly Range[], within: Range): Uint8Array {
  const bits = new Uint8Array(Math.ceil(within.length / CHUNK_BYTES / 8))
  for (const { offset, length } of changes) {
    const first = Math.floor(Math.max(0, offset - within.offset) / CHUNK_BYTES)
    const end = Math.min(within.length, offset + length - within.offset) / CHUNK_BYTES
    for (let chunk = first; chunk < end; chunk++)
      bits[chunk >> 3] = (bits[chunk >> 3] ?? 0) | (1 << (chunk & 7))
  }
  return bits
}
