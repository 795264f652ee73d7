/**
 * The replicated state of the Primary Spore: what the log says, entry by entry, at every member
 * alike. No clock, no network, no signatures: a command says all that there is to know.
 */
import type { KeyRange, KeyValue, NodeId, Revision } from '@mycelium/interface'
import {
  EPOCHS_PER_GENERATION,
  QUOTA_BYTES,
  REVISIONS_PER_GENERATION,
  SESSIONS_PER_GENERATION,
} from '../constants.ts'
import { SporesWireError } from '../errors.ts'
import { decodeCommand } from '../wire.ts'
import { compareKeys, isInRange, keyBytesOf } from './key-order.ts'
import { type HistoryLimits, KeyValueHistory } from './key-value-history.ts'
import type {
  ChangeBatch,
  Command,
  CommandResult,
  LeaseId,
  Operation,
  OperationResult,
} from './model.ts'
import { planTransaction, type PlannedEdit } from './plan-transaction.ts'
import { decodeSnapshot, digestOf, encodeSnapshot } from './primary-snapshot.ts'
import { Sessions, type SessionLimits } from './sessions.ts'
import { Spaces, type SpacesInit } from './spaces/spaces.ts'
import { TtlLeases } from './ttl-leases.ts'

/** Limits: alike at all members of a group, for what they allow is part of the state. */
export interface PrimaryStateInit {
  /**
   * Bytes of all items, as `ITEM_OVERHEAD_BYTES` says.
   *
   * @default 64 MiB
   */
  readonly quotaBytes?: number
  /** Time-to-live leases. @default 16_384 */
  readonly leasesMax?: number
  /** What is kept of the past. @default 10_000 revisions, 16 MiB */
  readonly history?: HistoryLimits
  /** What is remembered of clients. @default 4_096, 1_024 results each, 262_144 in all */
  readonly sessions?: SessionLimits
  /**
   * Told of each revision when it is made, within `apply`, with all that it changed: for watches.
   * Must not throw, and not change anything here. A snapshot that is restored tells nothing.
   */
  readonly revised?: (batch: ChangeBatch) => void
  /** @hidden */
  readonly spaces?: SpacesInit
}

/**
 * A state machine for `@mycelium/raft`. Everything is synchronous; what is handed out never
 * changes, and what lies in an entry may be kept.
 */
export class PrimaryState {
  readonly #init: PrimaryStateInit
  #history: KeyValueHistory
  #leases: TtlLeases
  #sessions: Sessions
  #spaces: Spaces | undefined
  #lastLeaseId: LeaseId = 0n
  #generation = 0

  /** What stands before the first entry: nothing. */
  constructor(init: PrimaryStateInit = {}) {
    this.#init = init
    this.#history = new KeyValueHistory(init.history)
    this.#leases = new TtlLeases(init.leasesMax)
    this.#sessions = new Sessions([], init.sessions)
  }

  // ---- the log

  /**
   * Executes one entry: each once, in the order of the log. Bytes that are no command change
   * nothing (`malformed`), at every member: the leader has checked them before they were proposed.
   */
  apply({ index, data }: { readonly index: number; readonly data: Uint8Array }): CommandResult {
    let command: Command
    try {
      command = decodeCommand(data)
    } catch (error) {
      if (error instanceof SporesWireError) return { type: 'malformed' }
      throw error
    }
    return this.#execute(command, index)
  }

  #execute(command: Command, index: number): CommandResult {
    switch (command.type) {
      case 'open-session': {
        const session = this.#generation * SESSIONS_PER_GENERATION + index
        this.#sessions.open(session, command.node, index)
        return { type: 'session', session }
      }
      case 'client': {
        const { session, operation, ...at } = command
        const run = (): OperationResult => this.#operate(operation, at.node)
        return { type: 'result', result: this.#sessions.execute(session, { ...at, index }, run) }
      }
      case 'server':
        // What the leader keeps has bounds of its own, and must not wait for room among the others.
        return { type: 'result', result: this.#operate(command.operation, undefined, Infinity) }
      case 'compact':
        this.#history.compact(numberOf(command.revision))
        return { type: 'done' }
      case 'open-spaces':
        this.#spaces ??= new Spaces(this.#init.spaces)
        return { type: 'done' }
      case 'restored':
        this.#begin(command.generation)
        return { type: 'done' }
    }
  }

  /** @param node - who asks; absent: the leader itself */
  #operate(
    operation: Operation,
    node: NodeId | undefined,
    quotaBytes: number = this.quotaBytes,
  ): OperationResult {
    switch (operation.type) {
      case 'transact': {
        const plan = planTransaction(operation.transaction, {
          history: this.#history,
          leases: this.#leases,
          quotaBytes,
          node,
        })
        if (plan.type === 'refused') return plan
        this.#commit(plan.edits)
        return { type: 'transacted', succeeded: plan.succeeded, revision: this.revision }
      }
      case 'grant':
        return this.#grant(operation.ttlMs, node)
      case 'revoke':
        return this.#revoke(operation.leaseId, node)
      case 'space':
        if (this.#spaces === undefined) return { type: 'refused', why: { code: 'full' } }
        this.#spaces.apply(operation.bytes)
        return { type: 'applied' }
    }
  }

  #commit(edits: readonly PlannedEdit[]): void {
    if (edits.length === 0) return
    const batch = this.#history.commit(edits)
    for (const { key, keyBytes, leaseId } of edits) this.#leases.hang(key, keyBytes, leaseId)
    this.#init.revised?.(batch)
  }

  #grant(ttlMs: number, node: NodeId | undefined): OperationResult {
    if (this.#leases.isFull) return { type: 'refused', why: { code: 'leases-full' } }
    const leaseId = ++this.#lastLeaseId
    this.#leases.add(leaseId, ttlMs, node)
    return { type: 'granted', leaseId }
  }

  #revoke(leaseId: LeaseId, node: NodeId | undefined): OperationResult {
    if (!this.#leases.has(leaseId)) {
      return { type: 'refused', why: { code: 'lease-not-found', leaseId } }
    }
    if (this.#leases.isOfAnother(leaseId, node)) {
      return { type: 'refused', why: { code: 'lease-of-another', leaseId } }
    }
    const edits = [...this.#leases.keysOf(leaseId)].map(([key, keyBytes]): PlannedEdit => {
      return { key, keyBytes, value: undefined, isNew: false, leaseId: undefined }
    })
    this.#commit(edits.sort((a, b) => compareKeys(a.key, b.key)))
    this.#leases.delete(leaseId)
    return { type: 'revoked' }
  }

  /**
   * A restore may have lost what was acknowledged since: sessions opened, ids given, revisions. No
   * number of the new generation could be one of those, and watches of the lost ones read anew.
   */
  #begin(generation: number): void {
    if (generation <= this.#generation) return
    this.#generation = generation
    this.#lastLeaseId = this.epochFloor
    this.#sessions.clear()
    const { revision } = this.#history
    this.#history.skipTo(Math.max(revision + 1, generation * REVISIONS_PER_GENERATION))
    this.#spaces?.skipTo(generation * REVISIONS_PER_GENERATION)
  }

  // ---- reading

  /** The newest; 0n: nothing has changed yet. */
  get revision(): Revision {
    return BigInt(this.#history.revision)
  }

  /** The oldest that can be read, and watched from. */
  get compactRevision(): Revision {
    return BigInt(this.#history.compactRevision)
  }

  /** Of all items, as the quota counts them. */
  get stateBytes(): number {
    return this.#history.stateBytes
  }

  get quotaBytes(): number {
    return this.#init.quotaBytes ?? QUOTA_BYTES
  }

  /** How often the state was restored from a backup. */
  get generation(): number {
    return this.#generation
  }

  /** Epochs of fencing leases are above it: whatever was granted before a restore is below. */
  get epochFloor(): bigint {
    return BigInt(this.#generation) * EPOCHS_PER_GENERATION
  }

  /** Absent: they were never opened. @hidden */
  get spaces(): Spaces | undefined {
    return this.#spaces
  }

  /** What stands at a key now. */
  get(key: string): KeyValue | undefined {
    return this.#history.get(key)
  }

  /**
   * A page of a range: as many items as `limit` allows and as fit into `RANGE_BYTES_MAX`.
   *
   * @param options - `revision`: the newest unless told otherwise; `limit`: `Infinity` for all of
   *   it, however many and long, which is for the member itself
   * @throws {RangeError} the revision is compacted, or not yet
   */
  range(
    range: KeyRange,
    { revision, limit }: { readonly revision?: Revision; readonly limit: number },
  ): { readonly items: readonly KeyValue[]; readonly more: boolean } {
    return this.#history.page(range, limit, revision === undefined ? undefined : Number(revision))
  }

  /**
   * Changes in a range of revisions from `from` on, as many as fit one answer, and from where to go
   * on: the first revision that was not looked at.
   *
   * @throws {RangeError} `from` is compacted
   */
  changesFrom(
    range: KeyRange,
    from: Revision,
  ): { readonly batches: readonly ChangeBatch[]; readonly next: Revision } {
    if (from > this.revision) return { batches: [], next: from }
    const { batches, next } = this.#history.changesFrom(range, Number(from))
    return { batches, next: BigInt(next) }
  }

  /** Is this key of the range? */
  includes(range: KeyRange, key: string): boolean {
    return isInRange(range, key)
  }

  /** Keys that a revision changed. @throws {RangeError} it is compacted, or not yet */
  changedKeys(revision: Revision): readonly string[] {
    return this.#history.changesOf(Number(revision)).map(({ key }) => key)
  }

  /** Time-to-live leases with their times to live in milliseconds, in order of ids. */
  leases(): Iterable<readonly [LeaseId, number]> {
    return this.#leases.ids()
  }

  hasLease(leaseId: LeaseId): boolean {
    return this.#leases.has(leaseId)
  }

  /** Is it there, and another node's? */
  isLeaseOfAnother(leaseId: LeaseId, node: NodeId): boolean {
    return this.#leases.isOfAnother(leaseId, node)
  }

  ttlMsOf(leaseId: LeaseId): number | undefined {
    return this.#leases.ttlMsOf(leaseId)
  }

  /** What it holds, in numbers. */
  stats(): {
    readonly items: number
    readonly leases: number
    readonly sessions: number
    /** Of all keys, with those that say that a key was deleted. */
    readonly versions: number
    readonly historyBytes: number
  } {
    return {
      items: this.#history.itemCount,
      leases: this.#leases.size,
      sessions: this.#sessions.size,
      versions: this.#history.versionCount,
      historyBytes: this.#history.historyBytes,
    }
  }

  // ---- as a whole

  /**
   * The state as it is now, in parts of about 64 KiB. Now it takes only references, some tens of
   * nanoseconds for each item; a part is made when it is asked for, however much was applied since.
   */
  capture(): Iterable<Uint8Array> {
    return encodeSnapshot({
      generation: this.#generation,
      lastLeaseId: this.#lastLeaseId,
      history: this.#history.capture(),
      leases: this.#leases.capture(),
      sessions: this.#sessions.capture(),
      spaces: this.#spaces?.capture(),
    })
  }

  /**
   * Replaces the state by one that was captured. No bytes: by the one before the first entry.
   *
   * @throws {SporesWireError} `ERR_SPORES_WIRE`: the bytes are no snapshot, or of another version;
   *   the state is then as it was
   */
  restore(data: Uint8Array): void {
    const other = data.length === 0 ? new PrimaryState(this.#init) : this.#decoded(data)
    this.#history = other.#history
    this.#leases = other.#leases
    this.#sessions = other.#sessions
    this.#spaces = other.#spaces
    this.#lastLeaseId = other.#lastLeaseId
    this.#generation = other.#generation
  }

  #decoded(data: Uint8Array): PrimaryState {
    const image = decodeSnapshot(data)
    const state = new PrimaryState(this.#init)
    state.#generation = image.generation
    state.#lastLeaseId = image.lastLeaseId
    state.#history = KeyValueHistory.restore(image.history, this.#init.history)
    state.#sessions = new Sessions(image.sessions, this.#init.sessions)
    state.#spaces = image.spaces && new Spaces(this.#init.spaces, image.spaces)
    for (const { id, node, ttlMs, keys } of image.leases) {
      state.#leases.add(id, ttlMs, node)
      for (const key of keys) state.#hang(key, id)
    }
    return state
  }

  #hang(key: string, id: LeaseId): void {
    if (this.#history.get(key) === undefined || this.#leases.leaseOf(key) !== undefined) {
      throw new SporesWireError(`a key that hangs on lease ${id} is not there, or on another too`)
    }
    this.#leases.hang(key, keyBytesOf(key), id)
  }

  /** Of all that it holds, 16 hex digits: the same at members that have applied the same. */
  digest(): string {
    return digestOf(this.capture())
  }
}

/** One that is higher than any there can be is as good as the highest. */
function numberOf(revision: Revision): number {
  return Math.min(Number(revision), Number.MAX_SAFE_INTEGER)
}
