/**
 * Output commit and the in-sync set of one active VM, without I/O.
 *
 * The output of a checkpoint is released only when every standby that could take over has that
 * checkpoint. The committed lease record names those standbys. While an update of the record is in
 * flight, both its old and its new members count.
 *
 * While no standby is in sync, the policy decides:
 *
 * - `continue`: the empty set is committed, and output passes at once ("open"). A standby enters
 *   the record only with a checkpoint captured after buffering resumed, so that the checkpoint
 *   covers all output that passed before.
 * - `hold`: the record keeps naming the last in-sync standbys, and output waits until it names one
 *   that is in sync now. So released output always survives a failure of the active host.
 */
import type { NodeId } from '@mycelium/interface'
import {
  holdersIn,
  sameMembers,
  sameRecord,
  type VmDeparture,
  type VmRecord,
  type VmState,
} from './vm-record.ts'

/** What happens to output while no standby is in sync: it passes, or it is buffered. */
export type UnprotectedPolicy = 'continue' | 'hold'

export type ProtectionInput =
  /** The first input, sent once the guest runs. */
  | { readonly type: 'begin' }
  /**
   * Checkpoint `epoch` (1, 2, ...) was acknowledged by all of `by`, and by no other attached
   * standby. The next capture begins after this step.
   */
  | { readonly type: 'acknowledged'; readonly epoch: number; readonly by: readonly NodeId[] }
  /** A standby disconnected or needs a resync, and gets no more checkpoints. */
  | { readonly type: 'left'; readonly backup: NodeId }
  /** The guest is paused to migrate to an in-sync standby. `stay` cancels the migration. */
  | { readonly type: 'depart'; readonly departure: VmDeparture }
  | { readonly type: 'stay' }
  /** The guest has ended. */
  | {
      readonly type: 'shutdown'
      /** True if the last checkpoint contains everything that the guest did. */
      readonly isCaptured: boolean
    }
  /** The requested update was committed. */
  | { readonly type: 'updated' }
  /** The update failed or its outcome is unknown. Both versions count until one is committed. */
  | { readonly type: 'update-failed' }

export type ProtectionEffect =
  /** Commit this record; answer with `updated` or `update-failed`. */
  | { readonly type: 'update'; readonly record: VmRecord }
  /** Buffer output from now on, until `release`. */
  | { readonly type: 'hold' }
  /** Release the output of all checkpoints up to `epoch`. */
  | { readonly type: 'release'; readonly epoch: number }
  /** Release all output, and let later output pass at once. */
  | { readonly type: 'open' }
  /** The committed in-sync set has changed. */
  | { readonly type: 'in-sync'; readonly members: readonly NodeId[] }
  /** The record now says `stopped`, so no standby takes over. An `open` effect accompanies this. */
  | { readonly type: 'stopped' }

export class ProtectionCore {
  #committed: VmRecord
  #pending: VmRecord | undefined
  /** True if the stored record may be an update with unknown outcome, not {@link #committed}. */
  #isDoubtful = false
  /** The members named by updates with unknown outcome. */
  #doubtful: ReadonlySet<NodeId> = new Set()
  /** The attached standbys that have the newest acknowledged checkpoint. */
  #holders: readonly NodeId[] = []
  #state: VmState = 'running'
  /** The `isCaptured` of the `shutdown` input. */
  #isCaptured = false
  #departure: VmDeparture | undefined
  #acknowledgedEpoch = 0
  #acknowledgedBy: readonly NodeId[] = []
  #releasedEpoch = 0
  /** The first checkpoint captured after buffering began. Undefined while output passes. */
  #heldFrom: number | undefined = 0
  readonly #mustHold: boolean

  /** @param record - the record as committed with the grant of the lease */
  constructor(record: VmRecord, unprotected: UnprotectedPolicy) {
    this.#committed = record
    this.#mustHold = unprotected === 'hold'
  }

  get inSync(): readonly NodeId[] {
    return holdersIn(this.#committed)
  }

  /** True once the departure is committed. This host or any in-sync standby may then resume. */
  get hasDeparted(): boolean {
    return this.#departure !== undefined && this.#committed.departure === this.#departure
  }

  /**
   * Returns true if a detached standby must not be resynced yet, because it may take over until the
   * next update is committed. Under `hold`, the members of a settled waiting record may be
   * resynced, since otherwise no standby would ever be in sync again.
   */
  mustStay(backup: NodeId): boolean {
    const isSettled = this.#committed.isWaiting === true && this.#pending === undefined
    return !isSettled && this.#mayTakeOver().includes(backup)
  }

  step(input: ProtectionInput): ProtectionEffect[] {
    const effects = this.#apply(input)
    effects.push(...this.#update())
    effects.push(...this.#release())
    return effects
  }

  #apply(input: ProtectionInput): ProtectionEffect[] {
    switch (input.type) {
      case 'begin':
        return []
      case 'acknowledged':
        return this.#acknowledge(input.epoch, input.by)
      case 'left':
        this.#holders = this.#holders.filter((id) => id !== input.backup)
        return []
      case 'depart':
        this.#departure = input.departure
        return []
      case 'stay':
        this.#departure = undefined
        return []
      case 'shutdown':
        this.#state = 'stopped'
        this.#isCaptured = input.isCaptured
        return []
      case 'updated':
        return this.#commit()
      case 'update-failed':
        this.#isDoubtful = true
        this.#doubtful = new Set([...this.#doubtful, ...(this.#pending?.inSync ?? [])])
        this.#pending = undefined
        return []
    }
  }

  #acknowledge(epoch: number, by: readonly NodeId[]): ProtectionEffect[] {
    this.#acknowledgedEpoch = epoch
    this.#acknowledgedBy = by
    this.#holders = by
    if (by.length === 0 || this.#heldFrom !== undefined) return []
    this.#heldFrom = epoch + 1
    return [{ type: 'hold' }]
  }

  #commit(): ProtectionEffect[] {
    const { state: stateBefore } = this.#committed
    const before = this.inSync
    if (this.#pending === undefined) return []
    this.#committed = this.#pending
    this.#pending = undefined
    this.#isDoubtful = false
    this.#doubtful = new Set()
    const effects: ProtectionEffect[] = []
    const { inSync } = this
    if (!sameMembers(inSync, before)) effects.push({ type: 'in-sync', members: inSync })
    if (this.#committed.state !== stateBefore) effects.push({ type: 'stopped' })
    return effects
  }

  /** Returns the standbys whose checkpoint covers all released output. */
  #eligible(): readonly NodeId[] {
    const isCovered = this.#heldFrom !== undefined && this.#acknowledgedEpoch >= this.#heldFrom
    return isCovered ? [...this.#holders].sort() : []
  }

  /** Requests a record update if one is needed. Only one is in flight at a time. */
  #update(): ProtectionEffect[] {
    // The record of a stopped guest is final.
    if (this.#pending !== undefined || this.#committed.state === 'stopped') return []
    const record = this.#record()
    if (sameRecord(record, this.#committed) && !this.#isDoubtful) return []
    this.#pending = record
    return [{ type: 'update', record }]
  }

  /** Returns the desired record. */
  #record(): VmRecord {
    const state = this.#state
    const inSync = this.#eligible()
    if (state === 'stopped') return { state, inSync: this.#isCaptured ? inSync : [] }
    const departure = this.#departure && { departure: this.#departure }
    if (inSync.length > 0 || !this.#mustHold) return { state, inSync, ...departure }
    return { state, inSync: this.#committed.inSync, isWaiting: true }
  }

  #mayTakeOver(): readonly NodeId[] {
    if (this.#committed.state === 'stopped') return []
    return [...this.#committed.inSync, ...(this.#pending?.inSync ?? []), ...this.#doubtful]
  }

  #release(): ProtectionEffect[] {
    if (this.#heldFrom === undefined) return []
    const candidates = this.#mayTakeOver()
    const mayEnter =
      this.#committed.state === 'running' && (this.#mustHold || this.#holders.length > 0)
    if (candidates.length === 0 && !mayEnter) {
      this.#heldFrom = undefined
      return [{ type: 'open' }]
    }
    if (this.#acknowledgedEpoch <= this.#releasedEpoch) return []
    if (!candidates.every((id) => this.#acknowledgedBy.includes(id))) return []
    const isNamed = this.#committed.inSync.some((id) => this.#holders.includes(id))
    if (this.#mustHold && !isNamed) return []
    this.#releasedEpoch = this.#acknowledgedEpoch
    return [{ type: 'release', epoch: this.#releasedEpoch }]
  }
}
