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
 *
 * A standby that the committed record names stops acknowledging before any other copy of the guest
 * runs. So output that it acknowledges needs no lease. All other output waits while the lease is
 * late.
 */
import type { NodeId } from '@mycelium/interface'
import {
  holdersIn,
  sameMembers,
  sameRecord,
  type VmDeparture,
  type VmRecord,
  type VmState,
} from '../vm-record.ts'

/** What happens to output while no standby is in sync: it passes, or it is buffered. */
export type UnprotectedPolicy = 'continue' | 'hold'

export type ProtectionInput =
  /** Sent once the guest runs. A `lease` input before it has no effect until then. */
  | { readonly type: 'begin' }
  /**
   * Checkpoint `epoch` (1, 2, ...) was acknowledged by all of `by`, and by no other attached
   * standby. The next capture begins after this step.
   */
  | { readonly type: 'acknowledged'; readonly epoch: number; readonly by: readonly NodeId[] }
  /** A standby disconnected or needs a resync, and gets no more checkpoints. */
  | { readonly type: 'left'; readonly standby: NodeId }
  /** The guest is paused to migrate to an in-sync standby. `stay` cancels the migration. */
  | { readonly type: 'depart'; readonly departure: VmDeparture }
  | { readonly type: 'stay' }
  /** The guest has ended. */
  | {
      readonly type: 'shutdown'
      /** True if the last checkpoint contains everything that the guest did. */
      readonly isCaptured: boolean
    }
  /**
   * The state of the lease has changed. At first it is in time, and not required. While it is
   * required, even acknowledged output needs it.
   */
  | { readonly type: 'lease'; readonly isInTime: boolean; readonly isRequired: boolean }
  /** A channel to a standby was opened. Nothing may be sent on it until it is `confirmed`. */
  | { readonly type: 'opened'; readonly channel: number }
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
  /**
   * This host still had the lease after these channels were opened. Without that proof, a deposed
   * host could collect acknowledgements from a standby that has restarted and forgotten it.
   */
  | { readonly type: 'confirmed'; readonly channels: readonly number[] }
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
  /** True if the committed record, or an update since then, names no standby. */
  #mayNameNobody: boolean
  #hasBegun = false
  /** The attached standbys that have the newest acknowledged checkpoint. */
  #holders: readonly NodeId[]
  #state: VmState = 'running'
  /** The `isCaptured` of the `shutdown` input. */
  #isCaptured = false
  #departure: VmDeparture | undefined
  #acknowledgedEpoch = 0
  #acknowledgedBy: readonly NodeId[] = []
  #releasedEpoch = 0
  /** The first checkpoint captured after buffering began. Undefined while output passes. */
  #heldFrom: number | undefined = 0
  /** True if output that would pass at once is buffered, because the lease is late. */
  #isSuspended = false
  #lease = { isInTime: true, isRequired: false }
  /** The channels that the next update confirms, and those that the pending one does. */
  #opened: readonly number[] = []
  #confirming: readonly number[] = []
  readonly #mustHold: boolean

  /**
   * @param record - the record as committed with the grant of the lease
   * @param kept - members of that record that stay in it, as if they had acknowledged checkpoint 0
   */
  constructor(record: VmRecord, unprotected: UnprotectedPolicy, kept: readonly NodeId[] = []) {
    this.#holders = kept
    this.#committed = record
    this.#mayNameNobody = record.inSync.length === 0
    this.#mustHold = unprotected === 'hold'
  }

  get inSync(): readonly NodeId[] {
    return holdersIn(this.#committed)
  }

  /** True if the lease is late, and no output can be released until the grantor responds. */
  get isBlocked(): boolean {
    if (this.#lease.isInTime) return false
    return !this.#isGuarded() || this.#mayTakeOver().some((id) => !this.#holders.includes(id))
  }

  /** The standbys that the stored record may name, now or after an update that is under way. */
  get candidates(): readonly NodeId[] {
    return [...new Set(this.#mayTakeOver())]
  }

  /** The in-sync standbys that the stored record names, whatever becomes of its updates. */
  get successors(): readonly NodeId[] {
    const next = this.#pending ?? this.#committed
    if (this.#isDoubtful || next.state === 'stopped') return []
    return this.inSync.filter((id) => holdersIn(next).includes(id))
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
  mustStay(standby: NodeId): boolean {
    const isSettled = this.#committed.isWaiting === true && this.#pending === undefined
    return !isSettled && this.#mayTakeOver().includes(standby)
  }

  step(input: ProtectionInput): ProtectionEffect[] {
    const effects = this.#apply(input)
    if (input.type === 'lease' && !this.#hasBegun) return effects
    effects.push(...this.#update())
    effects.push(...this.#release())
    return effects
  }

  #apply(input: ProtectionInput): ProtectionEffect[] {
    switch (input.type) {
      case 'begin':
        this.#hasBegun = true
        return []
      case 'acknowledged':
        return this.#acknowledge(input.epoch, input.by)
      case 'left':
        this.#holders = this.#holders.filter((id) => id !== input.standby)
        return []
      case 'depart':
        this.#departure = input.departure
        return []
      case 'stay':
        this.#departure = undefined
        return []
      case 'shutdown':
        this.#state = 'stopped'
        // A standby that was kept has yet to show which checkpoint it has.
        this.#isCaptured = input.isCaptured && this.#acknowledgedEpoch > 0
        return []
      case 'lease':
        this.#lease = input
        return []
      case 'opened':
        this.#opened = [...this.#opened, input.channel]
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
    this.#isSuspended = false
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
    this.#mayNameNobody = this.#committed.inSync.length === 0
    const effects: ProtectionEffect[] = []
    if (this.#confirming.length > 0) effects.push({ type: 'confirmed', channels: this.#confirming })
    this.#confirming = []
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
    const isCurrent = sameRecord(record, this.#committed) && !this.#isDoubtful
    if (isCurrent && this.#opened.length === 0) return []
    this.#confirming = [...this.#confirming, ...this.#opened]
    this.#opened = []
    this.#pending = record
    this.#mayNameNobody ||= record.inSync.length === 0
    return [{ type: 'update', record }]
  }

  /** Returns the desired record. */
  #record(): VmRecord {
    const state = this.#state
    const inSync = this.#eligible()
    if (state === 'stopped') return { state, inSync: this.#isCaptured ? inSync : [] }
    const departure = this.#departure && { departure: this.#departure }
    const { isLasting, takenOverAt } = this.#committed
    const kept = {
      ...(isLasting === true && { isLasting }),
      ...(takenOverAt !== undefined && { takenOverAt }),
    }
    if (inSync.length > 0 || !this.#mustHold) return { state, inSync, ...departure, ...kept }
    return { state, inSync: this.#committed.inSync, isWaiting: true, ...departure, ...kept }
  }

  #mayTakeOver(): readonly NodeId[] {
    if (this.#committed.state === 'stopped') return []
    return [...this.#committed.inSync, ...(this.#pending?.inSync ?? []), ...this.#doubtful]
  }

  /**
   * Returns true if acknowledgements fence the output, so that it needs no lease. A VM whose stored
   * record names nobody is written off as soon as its lease has expired.
   */
  #isGuarded(): boolean {
    return !this.#mayNameNobody && !this.#lease.isRequired
  }

  /** Buffers output that passes at once while the lease is late, and lets it pass again. */
  #suspend(isLate: boolean): ProtectionEffect[] {
    if (isLate === this.#isSuspended) return []
    this.#isSuspended = isLate
    return [{ type: isLate ? 'hold' : 'open' }]
  }

  #release(): ProtectionEffect[] {
    // After the guest's end is committed, nothing can contradict its last output.
    const isLate = !this.#lease.isInTime && this.#committed.state === 'running'
    if (this.#heldFrom === undefined) return this.#suspend(isLate)
    if (isLate && !this.#isGuarded()) return []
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
