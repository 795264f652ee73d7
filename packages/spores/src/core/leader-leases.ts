/**
 * Fencing leases at the leader: the table of `@mycelium/lease` over the replicated state. What the
 * table makes durable becomes an entry of the log; its answers leave when that entry is applied,
 * or, when nothing is under way for a name, after a quorum round: so nobody is told anything by a
 * leader that has been replaced.
 */
import type { KeyValue, MonotonicMs, Mutation, NodeId } from '@mycelium/interface'
import {
  decodeLeaseEntry,
  encodeLeaseEntry,
  forgettableNames,
  LEASE_NAMES_MAX,
  type LeaseClientFrame,
  type LeaseEntry,
  type LeaseReply,
  LeaseTable,
  type LeaseTableEffect,
} from '@mycelium/lease/core'
import { LEASE_CLIENTS_MAX, LEASES_PREFIX } from '../constants.ts'
import type { Operation } from './model.ts'

export interface LeaderLeasesPorts {
  /** Into the log. `settle(true)`: it is applied; false: surely of no effect; never: leadership was
   * lost, and with it this desk. */
  propose(operation: Operation, settle: (isApplied: boolean) => void): void
  /** Calls `then` after a quorum round begun from now on, if this desk is in charge then. */
  confirm(then: () => void): void
  reply(to: NodeId, frame: { readonly id: number; readonly reply: LeaseReply }): void
}

/** Looking for names to forget reads all entries: it waits until so many are too many. */
const FORGET_BATCH = 32

/** What is on its way into the log about one name: one entry at a time, the newest next. */
interface Writing {
  /** Runs when what is under way is applied. */
  after: (() => void)[]
  /** Without a value, the name is erased. */
  next: { readonly value: Uint8Array | undefined; readonly after: (() => void)[] } | undefined
}

/** What a node has asked and was not answered yet, by its own numbers. */
interface Client {
  readonly ids: Map<number, number>
  /** Its newest acquire of each lease and token. */
  readonly acquires: Map<string, number>
}

interface Asked {
  readonly client: NodeId
  readonly id: number
  /** Of an acquire: lease and token. */
  readonly acquire?: string
  /** By the table; the answer may wait for the log. */
  isAnswered: boolean
}

export class LeaderLeases {
  readonly #ports: LeaderLeasesPorts
  readonly #table: LeaseTable
  readonly #epochFloor: bigint
  /** What is applied about each name. */
  readonly #written = new Map<string, Uint8Array>()
  readonly #writing = new Map<string, Writing>()
  readonly #clients = new Map<NodeId, Client>()
  readonly #keys = new Map<number, Asked>()
  #lastKey = 0
  /** Names about which the log took nothing. */
  readonly #retries = new Set<string>()

  /**
   * @param entries - all of {@link LEASES_PREFIX}, when an entry of the own term is applied
   * @param epochFloor - every epoch granted from now on is above it
   */
  constructor(
    ports: LeaderLeasesPorts,
    entries: Iterable<KeyValue>,
    { epochFloor, now }: { readonly epochFloor: bigint; readonly now: MonotonicMs },
  ) {
    this.#ports = ports
    this.#epochFloor = epochFloor
    const leases: LeaseEntry[] = []
    for (const { key, value } of entries) {
      leases.push(this.#entryOf(value))
      this.#written.set(key.slice(LEASES_PREFIX.length), value)
    }
    this.#table = new LeaseTable(leases, now, { epochFloor })
  }

  /**
   * Who asks for others gets nothing: a claim is bound to the node whose connection it came by. A
   * node speaks for what it has delegated to, too: `<node>/<name>`. A release proves by its token
   * that the holder wants it, whoever brings it.
   */
  frame(from: NodeId, frame: LeaseClientFrame, now: MonotonicMs): void {
    const client = this.#clients.get(from) ?? { ids: new Map(), acquires: new Map() }
    if ('cancel' in frame) {
      const key = client.ids.get(frame.cancel)
      if (key !== undefined) this.#carryOut(this.#table.step({ type: 'cancel', key }, now))
      return
    }
    const { id, request } = frame
    if ('holder' in request && request.op !== 'release' && !speaksFor(from, request.holder)) {
      this.#ports.reply(from, { id, reply: { kind: 'refused', why: 'lost' } })
      return
    }
    if (!this.#clients.has(from)) {
      if (this.#clients.size >= LEASE_CLIENTS_MAX) {
        this.#ports.reply(from, { id, reply: { kind: 'refused', why: 'full' } })
        return
      }
      this.#clients.set(from, client)
    }
    const key = ++this.#lastKey
    client.ids.set(id, key)
    const asked: Asked = { client: from, id, isAnswered: false }
    if (request.op !== 'acquire') {
      this.#keys.set(key, asked)
      this.#carryOut(this.#table.step({ type: 'request', key, request }, now))
      return
    }
    const acquire = `${request.token.join()} ${request.name}`
    this.#keys.set(key, { ...asked, acquire })
    const before = client.acquires.get(acquire)
    client.acquires.set(acquire, key)
    this.#carryOut(this.#table.step({ type: 'request', key, request }, now))
    // One that waits is asked again under another number, and only the newest will be answered.
    if (before !== undefined && this.#keys.get(before)?.isAnswered === false) this.#forget(before)
  }

  /** The node is gone: nobody waits for its answers. What it holds runs out, or is renewed. */
  gone(client: NodeId, now: MonotonicMs): void {
    const known = this.#clients.get(client)
    if (known === undefined) return
    for (const key of [...known.ids.values()]) {
      this.#carryOut(this.#table.step({ type: 'cancel', key }, now))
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
    this.#carryOut(this.#table.step({ type: 'tick' }, now))
  }

  nextDeadline(): MonotonicMs {
    return this.#table.nextDeadline() ?? Infinity
  }

  get clients(): readonly NodeId[] {
    return [...this.#clients.keys()]
  }

  /** Requests and watches that are not answered for good. */
  get openCount(): number {
    return this.#keys.size
  }

  #carryOut(effects: readonly LeaseTableEffect[]): void {
    for (const effect of effects) {
      switch (effect.type) {
        case 'persist':
          this.#persist(effect.entry)
          break
        case 'reply':
          this.#answered(effect.key)
          this.#later(effect, () => this.#reply(effect.key, effect.reply, true))
          break
        case 'view': {
          // To a watch: what it tells may be old when it arrives, but it is never undone.
          const { key, view } = effect
          const { name } = view
          const tell = (): void => this.#reply(key, { kind: 'view', view }, false)
          this.#later({ name, mustConfirm: false }, tell)
          break
        }
      }
    }
  }

  /** An entry is all there is to say about a name, so that a newer one stands for older ones. */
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
    const transaction = { compare: [compare], success: [change] }
    this.#ports.propose({ type: 'transact', transaction }, (isApplied) => {
      const { next } = writing
      if (!isApplied) {
        // Once more at the next tick, with what has come since.
        const all = [...writing.after, ...(next?.after ?? [])]
        writing.next = { value: next?.value ?? value, after: all }
        writing.after = []
        this.#retries.add(name)
        return
      }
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
    const quiet = [...this.#written].filter(([name]) => !this.#writing.has(name))
    const names = forgettableNames(quiet.map(([, value]) => this.#entryOf(value)))
    for (const name of names) this.#write(name, undefined, [])
  }

  /** After a restore versions go on above all that there were, as epochs do. */
  #entryOf(value: Uint8Array): LeaseEntry {
    const entry = decodeLeaseEntry(value)
    const { version } = entry
    return version < this.#epochFloor ? { ...entry, version: version + this.#epochFloor } : entry
  }

  /**
   * When all that is under way about the name is applied, and, with `mustConfirm`, a quorum was
   * heard in a round begun from now on. One does not stand for the other: followers may have taken
   * an entry before they elected somebody else, who counts the lease from then.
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

function speaksFor(from: NodeId, holder: NodeId): boolean {
  return holder === from || holder.startsWith(`${from}/`)
}
