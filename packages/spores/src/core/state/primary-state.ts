/**
 * The replicated state machine, which every replica runs alike, entry by entry. It uses no clock,
 * network or signatures: a command carries everything that it needs.
 */
import type { KeyRange, KeyValue, NodeId, Revision } from '@mycelium/interface'
import { givenOptions, type Shape } from '@mycelium/interface/arguments'
import {
  EPOCHS_PER_GENERATION,
  REVISIONS_PER_GENERATION,
  SESSIONS_PER_GENERATION,
} from '../../constants.ts'
import { SporesWireError } from '../../errors.ts'
import { decodeCommand } from '../../wire.ts'
import type { Extensions, StoreOperation } from '../protocol/extensions.ts'
import { planStoreOperation } from './plan-operation.ts'
import { compareKeys, isInRange, keyBytesOf } from '../collections/key-order.ts'
import { type HistoryLimits, KeyValueHistory } from './key-value-history.ts'
import type {
  ChangeBatch,
  Command,
  CommandResult,
  LeaseId,
  Operation,
  OperationResult,
} from '../protocol/model.ts'
import { type PlanContext, planTransaction, type PlannedEdit } from './plan-transaction.ts'
import { decodeSnapshot, digestOf, encodeSnapshot } from './primary-snapshot.ts'
import { Sessions, type SessionLimits } from './sessions.ts'
import { Spaces, type SpacesInit } from '../spaces/spaces.ts'
import { TtlLeases } from './ttl-leases.ts'

/**
 * The quota for all current keys and values, with `ITEM_OVERHEAD_BYTES` for each. A larger
 * one allows bigger networks, but every replica holds it all in memory, and one that was down for
 * long is sent all of it.
 */
export const QUOTA_BYTES: number = 64 * 2 ** 20

/** The limits must be equal on all replicas, because they affect the state. */
export interface PrimaryStateInit {
  /**
   * The quota for all items, including `ITEM_OVERHEAD_BYTES` for each.
   *
   * @default 64 MiB
   */
  readonly quotaBytes?: number
  /**
   * The maximum number of TTL leases.
   * @default 16_384
   */
  readonly leasesMax?: number
  /**
   * The limits of the history.
   * @default 10_000 revisions, 16 MiB
   */
  readonly history?: HistoryLimits
  /**
   * The limits of client sessions.
   * @default 4_096, 1_024 results each, 262_144 in all
   */
  readonly sessions?: SessionLimits
  /**
   * Called inside `apply` with the changes of each new revision, for watches. It must not throw or
   * change the state. Restoring a snapshot does not call it.
   */
  readonly revised?: (batch: ChangeBatch) => void
  /** @hidden */
  readonly spaces?: SpacesInit
}

const INIT: Shape<PrimaryStateInit> = {
  quotaBytes: 'number?',
  leasesMax: 'number?',
  history: 'object?',
  sessions: 'object?',
  revised: 'function?',
  spaces: 'object?',
}

/**
 * The state machine for `@mycelium/raft`. All methods are synchronous. Returned objects are
 * immutable, and the state may retain an entry's bytes.
 */
export class PrimaryState {
  readonly #init: PrimaryStateInit
  #history: KeyValueHistory
  #leases: TtlLeases
  #sessions: Sessions
  #spaces: Spaces | undefined
  #extensions: Extensions | undefined
  #lastLeaseId: LeaseId = 0n
  #generation = 0

  /** Creates the empty state. */
  constructor(init: PrimaryStateInit = {}) {
    init = givenOptions('new PrimaryState', init, INIT)
    this.#init = init
    this.#history = new KeyValueHistory(init.history)
    this.#leases = new TtlLeases(init.leasesMax)
    this.#sessions = new Sessions([], init.sessions)
  }

  // ---- the log

  /**
   * Executes one entry. Call it once for each, in log order. Bytes that are no command change
   * nothing on any replica (`malformed`); the leader validates commands before it proposes them.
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
        // The leader's own data has separate limits, and must not be blocked by a full quota.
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
      case 'open-extensions':
        this.#extensions ??= { timeMs: 0, quotaBytes: undefined }
        return { type: 'done' }
      case 'set-quota':
        this.#extensions &&= { ...this.#extensions, quotaBytes: command.quotaBytes }
        return { type: 'done' }
      case 'expire':
        this.#commitSorted(this.#history.takeExpired(this.#advanceTo(command.atMs)))
        return { type: 'done' }
    }
  }

  /** @param node - the requesting node, or undefined for the leader itself */
  #operate(
    operation: Operation,
    node: NodeId | undefined,
    quotaBytes: number = this.quotaBytes,
  ): OperationResult {
    const context = { history: this.#history, leases: this.#leases, quotaBytes, node }
    switch (operation.type) {
      case 'transact': {
        const plan = planTransaction(operation.transaction, context)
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
      case 'timed-transact':
      case 'increment':
        return this.#operateExtended(operation, context)
    }
  }

  #operateExtended(operation: StoreOperation, context: PlanContext): OperationResult {
    if (this.#extensions === undefined) return { type: 'refused', why: { code: 'full' } }
    const plan = planStoreOperation(operation, context, this.#advanceTo(operation.atMs))
    if (plan.type === 'refused') return plan
    this.#commit(plan.edits)
    return plan.resultAt(this.revision)
  }

  /** Returns the store's time, which never goes back. */
  #advanceTo(atMs: number): number {
    const timeMs = Math.max(atMs, this.#extensions?.timeMs ?? 0)
    this.#extensions &&= { ...this.#extensions, timeMs }
    return timeMs
  }

  #commitSorted(edits: PlannedEdit[]): void {
    this.#commit(edits.sort((a, b) => compareKeys(a.key, b.key)))
  }

  #commit(edits: readonly PlannedEdit[]): void {
    if (edits.length === 0) return
    const changes = this.#history.commit(edits)
    for (const { key, keyBytes, leaseId } of edits) this.#leases.attach(key, keyBytes, leaseId)
    this.#init.revised?.(changes())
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
    this.#commitSorted(edits)
    this.#leases.delete(leaseId)
    return { type: 'revoked' }
  }

  /**
   * Starts a generation. A restore may have lost acknowledged sessions, ids and revisions, so all
   * new numbers lie above those, and watches of the lost revisions have to read anew.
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

  /** The newest revision, or 0n if nothing has changed yet. */
  get revision(): Revision {
    return BigInt(this.#history.revision)
  }

  /** The oldest revision that can be read or watched from. */
  get compactRevision(): Revision {
    return BigInt(this.#history.compactRevision)
  }

  /** The size of all items, as the quota counts it. */
  get stateBytes(): number {
    return this.#history.stateBytes
  }

  get quotaBytes(): number {
    return this.#extensions?.quotaBytes ?? this.#init.quotaBytes ?? QUOTA_BYTES
  }

  /** The generation, which grows with each restore from a backup. */
  get generation(): number {
    return this.#generation
  }

  /** Fencing epochs are above this floor, and all granted before a restore are below it. */
  get epochFloor(): bigint {
    return BigInt(this.#generation) * EPOCHS_PER_GENERATION
  }

  /** The key spaces, or undefined if they were never enabled. @hidden */
  get spaces(): Spaces | undefined {
    return this.#spaces
  }

  /** The extensions of a store, or undefined if they were never enabled. @hidden */
  get extensions(): Extensions | undefined {
    return this.#extensions
  }

  /** The store's time at which the next key expires, if any has a TTL. @hidden */
  get nextExpiry(): number | undefined {
    return this.#history.nextExpiry
  }

  /** Returns a key's current item. */
  get(key: string): KeyValue | undefined {
    return this.#history.get(key)
  }

  /**
   * Returns a page of a range: as many items as `limit` and `RANGE_BYTES_MAX` allow.
   *
   * @param options - `revision` defaults to the newest. A `limit` of `Infinity` lifts both limits,
   * for the replica's own use.
   * @throws {RangeError} if the revision is compacted or in the future
   */
  range(
    range: KeyRange,
    { revision, limit }: { readonly revision?: Revision; readonly limit: number },
  ): { readonly items: readonly KeyValue[]; readonly more: boolean } {
    return this.#history.page(range, limit, revision === undefined ? undefined : Number(revision))
  }

  /**
   * Returns as many changes to a key range, starting at revision `from`, as fit into one response.
   * `next` is the first revision that they do not cover.
   *
   * @throws {RangeError} if `from` is compacted
   */
  changesFrom(
    range: KeyRange,
    from: Revision,
  ): { readonly batches: readonly ChangeBatch[]; readonly next: Revision } {
    if (from > this.revision) return { batches: [], next: from }
    const { batches, next } = this.#history.changesFrom(range, Number(from))
    return { batches, next: BigInt(next) }
  }

  /** Returns whether the key is in the range. */
  includes(range: KeyRange, key: string): boolean {
    return isInRange(range, key)
  }

  /**
   * Returns the keys that a revision changed.
   * @throws {RangeError} if it is compacted or in the future
   */
  changedKeys(revision: Revision): readonly string[] {
    return this.#history.changedKeys(Number(revision))
  }

  /** Returns the TTL leases with their TTLs in milliseconds, ordered by id. */
  leases(): Iterable<readonly [LeaseId, number]> {
    return this.#leases.ids()
  }

  hasLease(leaseId: LeaseId): boolean {
    return this.#leases.has(leaseId)
  }

  /** Returns whether the lease exists and belongs to another node. */
  isLeaseOfAnother(leaseId: LeaseId, node: NodeId): boolean {
    return this.#leases.isOfAnother(leaseId, node)
  }

  ttlMsOf(leaseId: LeaseId): number | undefined {
    return this.#leases.ttlMsOf(leaseId)
  }

  /** Returns counts and sizes of the state's contents. */
  stats(): {
    readonly items: number
    readonly leases: number
    readonly sessions: number
    /** The number of versions of all keys, including tombstones. */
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

  // ---- snapshots

  /**
   * Captures the current state as chunks of about 64 KiB. The call only copies references, at some
   * tens of nanoseconds an item. Chunks are encoded on demand, unaffected by later entries.
   */
  capture(): Iterable<Uint8Array> {
    return encodeSnapshot({
      generation: this.#generation,
      lastLeaseId: this.#lastLeaseId,
      history: this.#history.capture(),
      leases: this.#leases.capture(),
      sessions: this.#sessions.capture(),
      spaces: this.#spaces?.capture(),
      extensions: this.#extensions && {
        ...this.#extensions,
        expiries: this.#history.captureExpiries(),
      },
    })
  }

  /**
   * Replaces the state with a captured one. Empty input gives the empty state.
   *
   * @throws {SporesWireError} `ERR_SPORES_WIRE` if the bytes are no snapshot or of another version.
   * The state is then unchanged.
   */
  restore(data: Uint8Array): void {
    const other = data.length === 0 ? new PrimaryState(this.#init) : this.#decoded(data)
    this.#history = other.#history
    this.#leases = other.#leases
    this.#sessions = other.#sessions
    this.#spaces = other.#spaces
    this.#extensions = other.#extensions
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
    if (image.extensions !== undefined) {
      const { expiries, ...extensions } = image.extensions
      state.#extensions = extensions
      state.#history.restoreExpiries(expiries)
    }
    for (const { id, node, ttlMs, keys } of image.leases) {
      state.#leases.add(id, ttlMs, node)
      for (const key of keys) state.#attach(key, id)
    }
    return state
  }

  #attach(key: string, id: LeaseId): void {
    if (this.#history.get(key) === undefined || this.#leases.leaseOf(key) !== undefined) {
      throw new SporesWireError(`a key of lease ${id} is missing, or is on another lease too`)
    }
    this.#leases.attach(key, keyBytesOf(key), id)
  }

  /**
   * Returns a 16-digit hex digest of the state, equal on replicas that applied the same entries.
   */
  digest(): string {
    return digestOf(this.capture())
  }
}

/** Converts a revision to a number, capping one that is higher than any real revision. */
function numberOf(revision: Revision): number {
  return Math.min(Number(revision), Number.MAX_SAFE_INTEGER)
}
