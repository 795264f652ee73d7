/** The steps of a takeover that lead from a standby to a loaded, paused guest. */
import type { Clock, MonotonicMs, NodeId, VmPort } from '@mycelium/interface'
import type { HeldLease } from '@mycelium/lease'
import type { EpochName, RamStandby, RamPrimary, Version } from '@mycelium/ram'
import type { DeviceState } from '../core/checkpoint/state-difference.ts'
import type { DiskReplica } from '../disk/disk-replica.ts'
import { NotInSyncError, StateError } from '../errors.ts'
import type { VmConfig } from '../host-types.ts'
import { prepareComparison } from './load-comparison.ts'
import type { Machine } from '../machine/machine.ts'
import { startPrimary } from '../checkpoint/start-primary.ts'

export interface PromotionDeps {
  readonly machine: Machine
  readonly clock: Clock
  readonly port?: VmPort | undefined
  readonly replica: RamStandby | undefined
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

/** The last checkpoint of a standby whose replication has ended. */
export interface LastCheckpoint {
  readonly version: Version
  readonly hashes: Uint8Array
  /** Counts the pages that loading has changed, if the configuration asks for that check. */
  readonly compare: (() => Promise<number>) | undefined
  /** Loads it into the waiting machine. Further calls wait for the same load. */
  load(): Promise<void>
}

/**
 * Ends a standby's replication. Neither this nor the load needs a lease: no guest runs yet.
 *
 * @param staysAttached - true if the active host is to close the channel, as it does in a migration
 */
export async function endReplication(
  { machine, replica, disk, ...deps }: PromotionDeps,
  { verify }: VmConfig,
  staysAttached = false,
): Promise<LastCheckpoint> {
  if (replica === undefined) throw new NotInSyncError('the standby is not started')
  const version = await replica.promote({ staysMapped: true, staysAttached })
  await disk?.promote()
  // The last checkpoint may still have been on its way to the disk while the lease was requested.
  if (disk?.isWhole === false) throw new NotInSyncError('its disk lacks the last checkpoint')
  const state = deps.state()
  if (state === undefined) throw new StateError('there is no device state')
  const hashes = replica.hashes()
  const compare = verify === true ? prepareComparison(machine, hashes, state.tail) : undefined
  let loaded: Promise<void> | undefined
  const load = (): Promise<void> => (loaded ??= machine.load(state.head, state.tail, state.memory))
  return { version, hashes, compare, load }
}

export interface PromotionInit {
  readonly lease: HeldLease
  readonly last: LastCheckpoint
  /** The other standbys that are to go on from that checkpoint, which must not be loaded yet. */
  readonly standbys: readonly NodeId[]
}

/** Ties the machine and the network port to the lease, and has the last checkpoint loaded. */
export async function promote(
  deps: PromotionDeps,
  config: VmConfig,
  { lease, last: { version, hashes, compare, load }, standbys }: PromotionInit,
): Promise<Promotion> {
  const { machine, clock, port, signal } = deps
  machine.bind(lease)
  const [fencing, from] = [lease.epoch, version.name]
  // Tracking starts first, because loading the state may write to the memory.
  const start = { fencing, base: { version, hashes, backups: standbys }, signal }
  const primary = standbys.length > 0 ? await startPrimary(deps, config, start) : undefined
  try {
    await Promise.all([load(), port?.activate({ fencing, from }, { signal })])
    const loadedAt = clock.now()
    const verified = compare && { mismatchPages: await compare() }
    signal.throwIfAborted()
    return { from, loadedAt, ...verified, continuation: primary && { primary, standbys } }
  } catch (error) {
    await primary?.stop()
    throw error
  }
}
