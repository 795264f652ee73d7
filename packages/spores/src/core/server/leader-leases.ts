/**
 * Fencing leases at the leader: the lease table of `@mycelium/lease` on top of the replicated
 * state. What the table persists becomes a log entry. A reply is sent once the pending entries for
 * its name are applied and, where required, a quorum round confirms the leadership, so a deposed
 * leader never replies. A renewal does not wait for pending updates, so a slow disk ends no lease.
 */
import type { KeyValue, MonotonicMs, Mutation, NodeId } from '@mycelium/interface'
import {
  type AcquireRequest,
  decodeLeaseEntry,
  encodeLeaseEntry,
  forgettableNames,
  LEASE_NAMES_MAX,
  LEASE_TTL_MS_MAX,
  type LeaseClientFrame,
  type LeaseEntry,
  type LeaseReply,
  LeaseTable,
  type LeaseTableEffect,
  type LeaseTableInput,
} from '@mycelium/lease/core'
import {
  EPOCHS_PER_GENERATION,
  LEASE_CLIENTS_MAX,
  LEASES_PREFIX,
  SERVER_TICK_MS,
} from '../../constants.ts'
import type { Operation } from '../protocol/model.ts'

export interface LeaderLeasesPorts {
  /**
   * Proposes an operation. `settle` gets true if it was applied, and false if it certainly had no
   * effect. It is never called if leadership is lost, which also discards this object.
   */
  propose(operation: Operation, settle: (isApplied: boolean) => void): void
  /**
   * Calls `then` after a quorum round that starts from now on, if this object is still in charge.
   */
  confirm(then: () => void): void
  reply(to: NodeId, frame: { readonly id: number; readonly reply: LeaseReply }): void
  /** Returns how many leases a node may hold and wait for, if that is limited. */
  leasesMaxOf?(node: NodeId): number | undefined
}

/** How far the names may exceed their limit before a cleanup, which has to read all entries. */
const FORGET_BATCH = 32
/** The part of a gap between two steps that counts as ordinary time. The rest was a stall. */
const STALL_MS_MIN = 3 * SERVER_TICK_MS

/**
 * The pending writes for one name. One entry is in flight at a time, and only the newest follows.
 */
interface Writing {
  /** The callbacks to run when the entry in flight is applied. */
  after: (() => void)[]
  /** The next write. Without a value, it deletes the name. */
  next: { readonly value: Uint8Array | undefined; readonly after: (() => void)[] } | undefined
}

/** A client's unanswered requests, by its own request ids. */
interface Client {
  readonly ids: Map<number, number>
  /** The client's newest acquire request for each lease and token. */
  readonly acquires: Map<string, number>
}

interface Asked {
  readonly client: NodeId
  readonly id: number
  /** The token and the lease name of the request, if it is an acquire request. */
  readonly acquire?: string
  /** The fencing epoch that the request claims, if it is a renewal. */
  readonly renews?: bigint
  /** True once the table has replied. The reply may still wait for the log. */
  isAnswered: boolean
}

export class LeaderLeases {
  readonly #ports: LeaderLeasesPorts
  readonly #table: LeaseTable
  readonly #epochFloor: bigint
  /** The applied entry of each name. */
  readonly #written = new Map<string, Uint8Array>()
  /** The names whose applied value is no entry, because a client of an older release wrote it. */
  readonly #damaged = new Set<string>()
  readonly #writing = new Map<string, Writing>()
  readonly #clients = new Map<NodeId, Client>()
  readonly #keys = new Map<number, Asked>()
  #lastKey = 0
  #steppedAt: MonotonicMs
  /** The names whose last write had no effect and must be retried. */
  readonly #retries = new Set<string>()

  /**
   * @param entries - everything under {@link LEASES_PREFIX}, read once an entry of this leader's
   * term is applied
   * @param epochFloor - every epoch granted from now on is above it
   */
  constructor(
    ports: LeaderLeasesPorts,
    entries: Iterable<KeyValue>,
    { epochFloor, now }: { readonly epochFloor: bigint; readonly now: MonotonicMs },
  ) {
    this.#ports = ports
    this.#steppedAt = now
    this.#epochFloor = epochFloor
    const leases: LeaseEntry[] = []
    for (const item of entries) {
      const name = item.key.slice(LEASES_PREFIX.length)
      this.#written.set(name, item.value)
      const entry = this.#validEntryOf(name, item.value)
      if (entry === undefined) this.#damaged.add(name)
      leases.push(entry ?? standInFor(name, item, epochFloor))
    }
    // The locks of a process take one place among the waiters, so none of them is ever refused.
    this.#table = new LeaseTable(leases, now, { epochFloor, waitersMax: LEASE_CLIENTS_MAX })
  }

  /**
   * Handles a client's frame. A claim is bound to the connection's node, which may act only for
   * itself and its delegates (`<node>/<name>`). Anyone may deliver a release, because its token
   * proves that the holder wants it.
   */
  frame(from: NodeId, frame: LeaseClientFrame, now: MonotonicMs): void {
    const client = this.#clients.get(from) ?? { ids: new Map(), acquires: new Map() }
    if ('cancel' in frame) {
      const key = client.ids.get(frame.cancel)
      if (key !== undefined) this.#step({ type: 'cancel', key }, now)
      return
    }
    const { id, request } = frame
    if ('holder' in request && request.op !== 'release' && !speaksFor(from, request.holder)) {
      this.#ports.reply(from, { id, reply: { kind: 'refused', why: 'lost' } })
      return
    }
    const isFull = !this.#clients.has(from) && this.#clients.size >= LEASE_CLIENTS_MAX
    if (isFull || (request.op === 'acquire' && this.#isOverLimit(from, request, now))) {
      this.#ports.reply(from, { id, reply: { kind: 'refused', why: 'full' } })
      return
    }
    this.#clients.set(from, client)
    const key = ++this.#lastKey
    client.ids.set(id, key)
    const asked: Asked = { client: from, id, isAnswered: false }
    if (request.op !== 'acquire') {
      this.#keys.set(key, request.op === 'renew' ? { ...asked, renews: request.epoch } : asked)
      this.#step({ type: 'request', key, request }, now)
      return
    }
    const acquire = acquireKeyOf(request)
    this.#keys.set(key, { ...asked, acquire })
    const before = client.acquires.get(acquire)
    client.acquires.set(acquire, key)
    this.#step({ type: 'request', key, request }, now)
    // A waiting acquire is resent under a new id, and only the newest gets a reply.
    if (before !== undefined && this.#keys.get(before)?.isAnswered === false) this.#forget(before)
  }

  /** Returns true if a new acquisition would give a node more leases than it may have. */
  #isOverLimit(from: NodeId, request: AcquireRequest, now: MonotonicMs): boolean {
    const max = this.#ports.leasesMaxOf?.(from)
    const waiting = this.#clients.get(from)?.acquires
    if (max === undefined || waiting?.has(acquireKeyOf(request))) return false
    return (waiting?.size ?? 0) + this.#table.countHeld(from, now, request.name) >= max
  }

  /** Drops the requests of a disconnected client. Its leases expire unless they are renewed. */
  gone(client: NodeId, now: MonotonicMs): void {
    const known = this.#clients.get(client)
    if (known === undefined) return
    for (const key of [...known.ids.values()]) {
      this.#step({ type: 'cancel', key }, now)
      this.#keys.delete(key)
    }
    this.#clients.delete(client)
  }

  tick(now: MonotonicMs): void {
    for (const name of [...this.#retries]) {
      this.#retries.delete(name)
      const next = this.#writing.get(name)?.next
      if (next !== undefined) this.#write(name, next.value, next.after)
    }
    this.#step({ type: 'tick' }, now)
  }

  nextDeadline(): MonotonicMs {
    return this.#table.nextDeadline() ?? Infinity
  }

  get clients(): readonly NodeId[] {
    return [...this.#clients.keys()]
  }

  /** The number of requests and watches that have not had their final reply. */
  get openCount(): number {
    return this.#keys.size
  }

  #step(input: LeaseTableInput, now: MonotonicMs): void {
    const ms = now - this.#steppedAt - STALL_MS_MIN
    this.#steppedAt = now
    if (ms > 0) this.#table.step({ type: 'stalled', ms }, now)
    for (const effect of this.#table.step(input, now)) {
      switch (effect.type) {
        case 'persist':
          this.#persist(effect.entry)
          break
        case 'reply': {
          this.#answered(effect.key)
          const tell = (): void => this.#reply(effect.key, effect.reply, true)
          if (this.#passesUpdates(effect)) this.#ports.confirm(tell)
          else this.#later(effect, tell)
          break
        }
        case 'view': {
          // A watch's view may be stale when it arrives, but it is never rolled back.
          const { key, view } = effect
          const { name } = view
          const tell = (): void => this.#reply(key, { kind: 'view', view }, false)
          this.#later({ name, mustConfirm: false }, tell)
          break
        }
      }
    }
  }

  /** Writes an entry. It holds a name's complete state, so a newer one supersedes older ones. */
  #persist(entry: LeaseEntry): void {
    const { name } = entry
    const value = encodeLeaseEntry(entry)
    const writing = this.#writing.get(name)
    if (writing === undefined) return this.#write(name, value, [])
    writing.next = { value, after: writing.next?.after ?? [] }
  }

  #write(name: string, value: Uint8Array | undefined, after: (() => void)[]): void {
    const writing: Writing = { after, next: undefined }
    this.#writing.set(name, writing)
    const key = LEASES_PREFIX + name
    const before = this.#written.get(name)
    const compare = before === undefined ? { key, modRevision: 0n } : { key, value: before }
    const change: Mutation = value
      ? { type: 'put', key, value }
      : { type: 'delete', range: { key } }
    // A damaged value may have a TTL lease, and so may disappear at any time.
    const transaction = { compare: this.#damaged.has(name) ? [] : [compare], success: [change] }
    this.#ports.propose({ type: 'transact', transaction }, (isApplied) => {
      const { next } = writing
      if (!isApplied) {
        // Retry at the next tick, with the newest value.
        const all = [...writing.after, ...(next?.after ?? [])]
        writing.next = { value: next?.value ?? value, after: all }
        writing.after = []
        this.#retries.add(name)
        return
      }
      this.#damaged.delete(name)
      if (value) this.#written.set(name, value)
      else this.#written.delete(name)
      this.#writing.delete(name)
      if (next !== undefined) this.#write(name, next.value, next.after)
      for (const then of writing.after) then()
      if (before === undefined) this.#forgetNames()
    })
  }

  #forgetNames(): void {
    if (this.#written.size - this.#writing.size < LEASE_NAMES_MAX + FORGET_BATCH) return
    const quiet = [...this.#written].filter(
      ([name]) => !this.#writing.has(name) && !this.#damaged.has(name),
    )
    const names = forgettableNames(quiet.map(([, value]) => this.#entryOf(value)))
    for (const name of names) this.#write(name, undefined, [])
  }

  #validEntryOf(name: string, value: Uint8Array): LeaseEntry | undefined {
    try {
      const entry = this.#entryOf(value)
      return entry.name === name ? entry : undefined
    } catch (error) {
      if ((error as { readonly code?: unknown }).code === 'ERR_LEASE_FRAME') return undefined
      throw error
    }
  }

  /** Decodes an entry. After a restore, versions continue above all earlier ones, as epochs do. */
  #entryOf(value: Uint8Array): LeaseEntry {
    const entry = decodeLeaseEntry(value)
    const { version } = entry
    return version < this.#epochFloor ? { ...entry, version: version + this.#epochFloor } : entry
  }

  /**
   * Calls `then` when the name's pending writes are applied and, with `mustConfirm`, a quorum round
   * that starts from now on has succeeded. Neither replaces the other: followers may have accepted
   * an entry before they elected another leader, who times the lease from then.
   */
  #later(
    { name, mustConfirm }: { readonly name: string; readonly mustConfirm: boolean },
    then: () => void,
  ): void {
    const writing = this.#writing.get(name)
    let waits = (writing === undefined ? 0 : 1) + (mustConfirm ? 1 : 0)
    const one = (): void => {
      if (--waits === 0) then()
    }
    if (waits === 0) return then()
    if (writing !== undefined) (writing.next ?? writing).after.push(one)
    if (mustConfirm) this.#ports.confirm(one)
  }

  /**
   * Returns true for an accepted renewal whose grant is applied, while writes are pending. These
   * can only be updates, and every later leader has that grant with or without them.
   */
  #passesUpdates({ key, name, reply }: LeaseTableEffect & { readonly type: 'reply' }): boolean {
    const applied = this.#written.get(name)
    if (reply.kind !== 'renewed' || !this.#writing.has(name) || applied === undefined) return false
    const entry = this.#validEntryOf(name, applied)
    // An entry without a token is a transfer, whose claim is still pending.
    return (
      entry !== undefined && entry.epoch === this.#keys.get(key)?.renews && entry.token.length > 0
    )
  }

  #answered(key: number): void {
    const asked = this.#keys.get(key)
    if (asked === undefined) return
    asked.isAnswered = true
    const acquires = this.#clients.get(asked.client)?.acquires
    if (asked.acquire === undefined || acquires?.get(asked.acquire) !== key) return
    acquires.delete(asked.acquire)
  }

  #forget(key: number): void {
    const asked = this.#keys.get(key)
    if (asked === undefined) return
    this.#keys.delete(key)
    const ids = this.#clients.get(asked.client)?.ids
    if (ids?.get(asked.id) === key) ids.delete(asked.id)
  }

  #reply(key: number, reply: LeaseReply, isLast: boolean): void {
    const asked = this.#keys.get(key)
    if (asked === undefined) return
    if (isLast) this.#forget(key)
    this.#ports.reply(asked.client, { id: asked.id, reply })
  }
}

/**
 * Returns the entry that takes the place of a damaged one. The damage may have overwritten a grant,
 * so the lease counts as held for the longest TTL, and its numbers continue in the upper half of
 * the generation's range. The revision keeps them growing if the same key is damaged again.
 */
function standInFor(name: string, { modRevision }: KeyValue, epochFloor: bigint): LeaseEntry {
  const half = EPOCHS_PER_GENERATION / 2n
  const epoch = epochFloor + half + (modRevision % (half / 2n))
  const [record, token] = [new Uint8Array(), new Uint8Array()]
  const holder = 'unknown' as NodeId
  return {
    name,
    epoch,
    version: epoch,
    holder,
    ttlMs: LEASE_TTL_MS_MAX,
    record,
    token,
    sequence: 0,
  }
}

function acquireKeyOf({ token, name }: AcquireRequest): string {
  return `${token.join()} ${name}`
}

function speaksFor(from: NodeId, holder: NodeId): boolean {
  return holder === from || holder.startsWith(`${from}/`)
}
