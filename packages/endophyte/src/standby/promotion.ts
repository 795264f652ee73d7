/** The steps of a takeover that lead from a standby to a loaded, paused guest. */
import assert from 'node:assert/strict'
import type { Clock, MonotonicMs, NodeId, VmPort } from '@mycelium/interface'
import type { HeldLease } from '@mycelium/lease'
import type { EpochName, RamPrimary, RamStandby, Version } from '@mycelium/ram'
import type { DeviceState } from '../core/checkpoint/state-difference.ts'
import { countChangedPages, findClockCandidates } from '../core/standby/loaded-memory.ts'
import type { DiskReplica } from '../disk/disk-replica.ts'
import { NotInSyncError, StateError } from '../errors.ts'
import type { VmConfig } from '../host-types.ts'
import { releaseLease } from '../lease/release-lease.ts'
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
interface LastCheckpoint {
  readonly version: Version
  readonly hashes: Uint8Array
  /** Counts the pages that loading has changed, if the configuration asks for that check. */
  readonly compare: (() => Promise<number>) | undefined
  /** Loads it into the waiting machine. Further calls wait for the same load. */
  load(): Promise<void>
}

/**
 * Ends a standby's replication once, and loads its last checkpoint: after it has the lease, or
 * before that if it is the target of a migration.
 */
export class Promoter {
  readonly #deps: () => PromotionDeps
  readonly #config: VmConfig
  #last: Promise<LastCheckpoint> | undefined

  /** @param deps - returns the standby's parts, some of which exist only after its start */
  constructor(deps: () => PromotionDeps, config: VmConfig) {
    this.#deps = deps
    this.#config = config
  }

  /** Resolves when no checkpoint is on its way to the memory or the disk. Never rejects. */
  async settled(): Promise<void> {
    await this.#last?.catch(() => {})
  }

  /** Ends the replication. `promote` must follow at once, and reports a failure. */
  endReplication(): void {
    this.#last = this.#endReplication(false)
  }

  /** Resolves when the replication has ended and the load has begun. `promote` reports failures. */
  async loadEarly(): Promise<void> {
    this.#last = this.#endReplication(true)
    const last = await this.#last.catch(() => {})
    last?.load().catch(() => {})
  }

  /**
   * Ties the machine and the network port to the lease, and has the last checkpoint loaded. If this
   * rejects, the lease has been released.
   *
   * @param standbys - the others that go on from that checkpoint, which must not be loaded yet
   */
  async promote(lease: HeldLease, standbys: readonly NodeId[]): Promise<Promotion> {
    const deps = this.#deps()
    try {
      assert(this.#last, 'the replication has not ended')
      return await this.#load(deps, { lease, standbys, ...(await this.#last) })
    } catch (error) {
      // The guest never ran here, so another standby may take over at once.
      await deps.machine.stop()
      await releaseLease(lease, deps.clock)
      throw error
    }
  }

  async #load(
    deps: PromotionDeps,
    last: LastCheckpoint & { readonly lease: HeldLease; readonly standbys: readonly NodeId[] },
  ): Promise<Promotion> {
    const { machine, clock, port, signal } = deps
    const { lease, standbys, version, hashes, compare, load } = last
    machine.bind(lease)
    const [fencing, from] = [lease.epoch, version.name]
    // Tracking starts first, because loading the state may write to the memory.
    const start = { fencing, base: { version, hashes, backups: standbys }, signal }
    const primary = standbys.length > 0 ? await startPrimary(deps, this.#config, start) : undefined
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

  /**
   * Neither this nor the load needs a lease, because no guest runs yet.
   * @param staysAttached - true if the active host is to close the channel, as in a migration
   */
  async #endReplication(staysAttached: boolean): Promise<LastCheckpoint> {
    const { machine, replica, disk, ...deps } = this.#deps()
    if (replica === undefined) throw new NotInSyncError('the standby is not started')
    const version = await replica.promote({ staysMapped: true, staysAttached })
    await disk?.promote()
    // The last checkpoint may still have been on its way to the disk while the lease was requested.
    if (disk?.isWhole === false) throw new NotInSyncError('its disk lacks the last checkpoint')
    const state = deps.state()
    if (state === undefined) throw new StateError('there is no device state')
    const hashes = replica.hashes()
    const { verify } = this.#config
    const compare = verify === true ? prepareComparison(machine, hashes, state.tail) : undefined
    let loaded: Promise<void> | undefined
    const load = (): Promise<void> =>
      (loaded ??= machine.load(state.head, state.tail, state.memory))
    return { version, hashes, compare, load }
  }
}

/**
 * Call this before loading `state`. The returned function counts the pages that loading changed.
 * @param hashes - the page hashes of the checkpoint
 */
function prepareComparison(
  { region, accelerator }: Machine,
  hashes: Uint8Array,
  state: Uint8Array,
): () => Promise<number> {
  const checkpoint = { memory: region.buffer, hashes }
  const clocks = accelerator === 'kvm' ? findClockCandidates(state, checkpoint) : []
  return async () => countChangedPages(checkpoint, await region.hashPages(), clocks)
}
