/**
 * The requests for one host's copy of a VM's disk. A daemon gets them from full nodes. While a host
 * process has the disk open, the daemon passes them on to it.
 */
import { type CallMessage, NotReadyError } from '@mycelium/component'
import type { DiskSnapshots } from '@mycelium/endophyte'
import { diskRequest, performDiskRequest, snapshotId } from '@mycelium/storage/component'
import { DiskMap } from '@mycelium/storage/core'
import * as z from 'zod'

/** The finest unit in which changes are reported, and the most units, which fit in one message. */
const CHANGE_BYTES_MIN = 64 * 2 ** 10
const CHANGE_UNITS_MAX = 4 * 2 ** 20

/** The requests that any open disk can serve. */
export const snapshotRequest = z.discriminatedUnion('type', [
  z.object({ type: z.literal('list') }),
  z.object({ type: z.enum(['take', 'remove']), id: snapshotId }),
  z.object({ type: z.literal('read'), id: snapshotId, request: diskRequest }),
  z.object({ type: z.literal('changes'), id: snapshotId, from: snapshotId }),
])
export type SnapshotRequest = z.output<typeof snapshotRequest>

/** The requests that only the disk of a stopped VM can serve. */
export const idleRequest = z.discriminatedUnion('type', [
  z.object({ type: z.literal('is-complete') }),
  z.object({ type: z.enum(['take-idle', 'roll-back']), id: snapshotId }),
  /** These replace the copy of a VM that is being cloned or restored, or continue with it. */
  z.object({ type: z.enum(['erase', 'resume', 'finish']) }),
  z.object({ type: z.literal('fill'), request: diskRequest }),
])
export type IdleRequest = z.output<typeof idleRequest>

/** Asks the active host to compare its disk with those of its standbys. */
export const scrubRequest = z.object({ type: z.literal('scrub'), isScheduled: z.boolean() })

export type CopyRequest = SnapshotRequest | IdleRequest | z.output<typeof scrubRequest>

/** Returns the unit of the bitmap with which a `changes` request is answered. */
export function changeBytesOf(sizeBytes: number): number {
  return Math.max(CHANGE_BYTES_MIN, 2 ** Math.ceil(Math.log2(sizeBytes / CHANGE_UNITS_MAX)))
}

/** @param disk - undefined while a host process has not opened it yet */
export async function performSnapshotRequest(
  disk: DiskSnapshots | undefined,
  request: SnapshotRequest,
  signal: AbortSignal,
): Promise<CallMessage | void> {
  if (disk === undefined) throw new NotReadyError('its disk is not open yet')
  switch (request.type) {
    case 'list':
      return { value: disk.snapshots.map(({ name }) => name) }
    case 'take': {
      const taken = disk.snapshots.find(({ name }) => name === request.id)
      return { value: (taken ?? (await disk.takeSnapshot(request.id))).sizeBytes }
    }
    case 'remove':
      return await disk.removeSnapshot(request.id)
    case 'read': {
      const options = { bytes: new Uint8Array(), signal }
      return await performDiskRequest(disk.openSnapshot(request.id), request.request, options)
    }
    case 'changes': {
      const { sizeBytes } = disk.openSnapshot(request.id)
      const map = new DiskMap(sizeBytes, changeBytesOf(sizeBytes))
      const ranges = await disk.changesSince(request.from, { to: request.id, signal })
      for (const { offset, length } of ranges) map.add(offset, length)
      return { bytes: map.bytes }
    }
  }
}
