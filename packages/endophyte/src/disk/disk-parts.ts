/** Opens the files in the directory of a VM's disk. */
import { openPrivateFolder, removeFile, replaceFile } from '@mycelium/disk'
import type { FencingEpoch, MonotonicMs, UnixMs } from '@mycelium/interface'
import { RegionMarks } from '@mycelium/storage'
import { DISK_BYTES_MAX } from '@mycelium/storage/core'
import { openSnapshotVolume, type SnapshotVolume } from '@mycelium/volume'
import type { DiskState } from '../core/disk/disk-state.ts'
import type { DiskInit } from '../core/disk/disk-init.ts'
import type { ResyncLimits } from '../core/disk/resync.ts'
import type { WriteBackLimits } from '../core/disk/write-back.ts'
import { DiskError } from '../errors.ts'
import {
  diskPathsIn,
  hasContent,
  identifyFiles,
  readDiskTime,
  readStateFile,
  restoreDiskTime,
  statIfThere,
} from './disk-files.ts'
import { Journal } from './journal.ts'

/** A constant writer epoch. Only one process opens the directory, and the VM's lease fences it. */
export const WRITER: { readonly epoch: FencingEpoch } = { epoch: 1n }

/** The open files of a disk. */
export interface DiskParts {
  readonly volume: SnapshotVolume
  readonly journal: Journal
  readonly marks: RegionMarks
  /** Undefined if there is no state file yet. */
  readonly state: DiskState | undefined
  /** Durably replaces the state file. */
  writeState(bytes: Uint8Array): Promise<void>
  /** Returns true if the files were removed or replaced since they were opened. */
  areGone(hasStateFile: boolean): Promise<boolean>
  /** Dates the content back to this time, unless it is older. Never rejects. */
  backdate?(at: MonotonicMs): Promise<void>
  now(): MonotonicMs
  readonly limits?: WriteBackLimits & ResyncLimits
}

interface OpenedParts {
  readonly parts: DiskParts
  /** False if the file of the marks was missing, so that they say nothing. */
  readonly hasMarks: boolean
  /** When the content had last changed before the files were opened. */
  readonly writtenAt: UnixMs | undefined
}

/** Opens or creates the files, and hands them to `stack`. Rejects like `DiskFolder.open`. */
export async function openDiskParts(
  init: DiskInit,
  stack: AsyncDisposableStack,
): Promise<OpenedParts> {
  const { folder, sizeBytes, snapshotFormat = () => 2 } = init
  if (sizeBytes > DISK_BYTES_MAX) {
    throw new RangeError(`sizeBytes must be at most ${DISK_BYTES_MAX}, got ${sizeBytes}`)
  }
  await openPrivateFolder(folder)
  const paths = diskPathsIn(folder)
  // Missing files are recreated below, and the old state must never describe those blank files.
  const before = await readStateFile(paths)
  if (before && !(await hasContent(init, before))) await removeFile(paths.state)
  const hasMarks = (await statIfThere(paths.marks)) !== undefined
  const writtenAt = await readDiskTime(init)
  // The node's data directory is locked, and a lock's thread would cost each guest 10 MiB.
  const options = { sizeBytes, writer: WRITER, isNested: true, snapshotFormat }
  const volume = stack.use(await openSnapshotVolume(paths.volume, options))
  // The added part is empty on every host, so the copies stay in sync.
  if (init.earlierSizes?.includes(volume.sizeBytes)) await volume.resize(sizeBytes)
  if (volume.sizeBytes !== sizeBytes) {
    throw new DiskError(`the disk in ${folder} has ${volume.sizeBytes} bytes, not ${sizeBytes}`)
  }
  const state = await readStateFile(paths)
  const journal = stack.adopt(await Journal.open(paths.journal), (one) => one.close())
  const marks = stack.adopt(await RegionMarks.open(paths.marks, sizeBytes, DiskError), (one) =>
    one.close(),
  )
  const identity = await identifyFiles(paths)
  const parts: DiskParts = {
    ...{ volume, journal, marks, state },
    writeState: (bytes) => replaceFile(paths.state, bytes),
    areGone: async (hasStateFile) =>
      (hasStateFile && !(await statIfThere(paths.state))) ||
      (await identifyFiles(paths)) !== identity,
    // A failing disk is reported by the next write.
    backdate: (at) => backdate(init, Date.now() - (performance.now() - at)).catch(() => {}),
    now: () => performance.now(),
  }
  return { parts, hasMarks, writtenAt }
}

async function backdate(init: DiskInit, at: UnixMs): Promise<void> {
  if (((await readDiskTime(init)) ?? 0) > at) await restoreDiskTime(diskPathsIn(init.folder), at)
}
