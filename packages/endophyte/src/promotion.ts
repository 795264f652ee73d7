/** The steps of a takeover between the grant of the lease and the loaded, paused guest. */
import type { Clock, MonotonicMs, NodeId, VmPort } from '@mycelium/interface'
import type { HeldLease } from '@mycelium/lease'
import type { EpochName, RamBackup, RamPrimary } from '@mycelium/ram'
import type { DeviceState } from './core/state-difference.ts'
import type { DiskReplica } from './disk/disk-replica.ts'
import { NotInSyncError, StateError } from './errors.ts'
import type { VmConfig } from './host-types.ts'
import { prepareComparison } from './load-comparison.ts'
import type { Machine } from './machine.ts'
import { startPrimary } from './start-primary.ts'

export interface PromotionDeps {
  readonly machine: Machine
  readonly clock: Clock
  readonly port?: VmPort | undefined
  readonly replica: RamBackup | undefined
  readonly disk: DiskReplica | undefined
  readonly signal: AbortSignal
  /** Returns the device state of the last checkpoint, which may change until replication ends. */
  state(): DeviceState | undefined
}

/** Replication that goes on from the last checkpoint of a migration's source. */
export interface Continuation {
  /** It has tracked the memory since that checkpoint. Its owner must stop it. */
  readonly primary: RamPrimary
  /** The other standbys that have that checkpoint. */
  readonly standbys: readonly NodeId[]
}

export interface Promotion {
  /** The checkpoint that was loaded. */
  readonly from: EpochName
  readonly loadedAt: MonotonicMs
  /** The pages that loading has changed, if the configuration asks for that check. */
  readonly mismatchPages?: number
  readonly continuation: Continuation | undefined
}

/**
 * Ends a standby's replication, and loads its last checkpoint into the waiting machine.
 * @param standbys - the other standbys that are to go on from that checkpoint
 */
export async function promote(
  deps: PromotionDeps,
  config: VmConfig,
  { lease, standbys }: { readonly lease: HeldLease; readonly standbys: readonly NodeId[] },
): Promise<Promotion> {
  const { machine, clock, port, replica, disk, signal } = deps
  if (replica === undefined) throw new NotInSyncError('the standby is not started')
  const version = await replica.promote()
  await disk?.promote()
  // The last checkpoint may still have been on its way to the disk while the lease was requested.
  if (disk?.isWhole === false) throw new NotInSyncError('its disk lacks the last checkpoint')
  machine.bind(lease)
  const state = deps.state()
  if (state === undefined) throw new StateError('there is no device state')
  const [hashes, fencing, from] = [replica.hashes(), lease.epoch, version.name]
  const compare =
    config.verify === true ? prepareComparison(machine, hashes, state.tail) : undefined
  // Tracking starts first, because loading the state may write to the memory.
  const start = { fencing, base: { version, hashes, backups: standbys }, signal }
  const primary = standbys.length > 0 ? await startPrimary(deps, config, start) : undefined
  try {
    await Promise.all([
      machine.load(state.head, state.tail, state.memory),
      port?.activate({ fencing, from }, { signal }),
    ])
    const loadedAt = clock.now()
    const verified = compare && { mismatchPages: await compare() }
    signal.throwIfAborted()
    return { from, loadedAt, ...verified, continuation: primary && { primary, standbys } }
  } catch (error) {
    await primary?.stop()
    throw error
  }
}
