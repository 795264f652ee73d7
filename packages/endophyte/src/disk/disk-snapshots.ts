/** The snapshots of a host's copy of a VM's disk, and the work on it while no guest uses it. */
import type { BlockVolume, FencingEpoch, NodeId } from '@mycelium/interface'
import type { SnapshotVolume } from '@mycelium/volume'
import { holdsAll, type LastLease } from '../core/disk/disk-state.ts'
import type { DiskInit } from '../core/disk/disk-init.ts'
import { readDiskState } from './disk-files.ts'
import { DiskFolder } from './disk-folder.ts'
import { openBlank } from './replace-disk.ts'

/** The snapshots that one host has of a VM's disk. The methods are those of `SnapshotVolume`. */
export type DiskSnapshots = Pick<
  SnapshotVolume,
  'snapshots' | 'takeSnapshot' | 'openSnapshot' | 'changesSince' | 'removeSnapshot'
>

/** A host's copy of the disk of a VM that does not run. Nobody else can open it meanwhile. */
export interface IdleDisk extends AsyncDisposable {
  /** Its snapshots, and its content. Write only to a blank disk. */
  readonly volume: DiskSnapshots & BlockVolume
  /** Returns true if it has everything that the guest wrote. */
  isComplete(last: LastLease, self: NodeId): boolean
  /**
   * Returns it to one of its snapshots, and rejects like `SnapshotVolume.rollBack`. Before the VM
   * boots, a new lease must name as in sync only the hosts on which this has succeeded.
   */
  rollBack(snapshot: string, last: LastLease, self: NodeId): Promise<void>
  /** Durably makes what was written to a blank disk a complete copy, as of that lease. */
  finish(epoch: FencingEpoch): Promise<void>
}

/**
 * Opens this host's copy of a disk. Rejects with `ERR_VOLUME_LOCKED` while it is open elsewhere.
 *
 * @returns undefined if this host has no copy
 */
export async function openIdleDisk(init: DiskInit): Promise<IdleDisk | undefined> {
  // Opening a missing disk would create its files.
  return (await readDiskState(init)) && idleDiskOf(await DiskFolder.open(init))
}

/**
 * Replaces this host's copy of a disk, and its snapshots, with a blank one that is incomplete.
 * {@link openIdleDisk} opens that again. Rejects with `ERR_VOLUME_LOCKED` while it is open
 * elsewhere.
 */
export async function openBlankDisk(init: DiskInit): Promise<IdleDisk> {
  const folder = await openBlank(init)
  await folder.markIncomplete().catch(async (error: unknown) => {
    await folder[Symbol.asyncDispose]()
    throw error
  })
  return idleDiskOf(folder)
}

function idleDiskOf(folder: DiskFolder): IdleDisk {
  return {
    volume: folder.volume,
    isComplete: (last, self) => holdsAll(folder.state, last, self),
    rollBack: async (snapshot, last, self) => {
      // This throws for an unknown snapshot, for which the state must not change.
      folder.volume.openSnapshot(snapshot)
      const isComplete = holdsAll(folder.state, last, self)
      // Both end the journal, whose entries would be applied over the older content.
      await (isComplete ? folder.adopt(last.epoch) : folder.beginFilling())
      await folder.volume.rollBack(snapshot)
      if (!isComplete) await folder.adopt(0n)
    },
    finish: (epoch) => folder.adopt(epoch),
    [Symbol.asyncDispose]: () => folder[Symbol.asyncDispose](),
  }
}
