/** Helpers for the tests of `LeaderLeases`. */
import type { KeyValue, NodeId } from '@mycelium/interface'
import {
  decodeLeaseEntry,
  encodeLeaseEntry,
  LEASE_TOKEN_BYTES,
  type LeaseEntry,
  type LeaseReply,
  type LeaseRequest,
} from '@mycelium/lease/core'
import { LEASES_PREFIX } from '../../../src/constants.ts'
import { LeaderLeases } from '../../../src/core/server/leader-leases.ts'
import type { Operation } from '../../../src/core/protocol/model.ts'

export const [A, B, C] = ['a', 'b', 'c'] as NodeId[] as [NodeId, NodeId, NodeId]
export const TTL_MS = 1_000

/** A proposed entry. `settle` reports its outcome. */
export interface Proposal {
  readonly key: string
  readonly entry: LeaseEntry
  /** The entry that the key must currently hold, or `undefined` if it must be absent. */
  readonly before: LeaseEntry | undefined
  readonly settle: (isApplied: boolean) => void
}

export interface Reply {
  readonly to: NodeId
  readonly id: number
  readonly reply: LeaseReply
}

export const token = (number: number): Uint8Array => new Uint8Array(LEASE_TOKEN_BYTES).fill(number)
export const record = (number: number): Uint8Array => Uint8Array.of(number)

/** A `LeaderLeases` whose log and quorum the test controls. */
export class LeaderLeasesScene {
  readonly leaderLeases: LeaderLeases
  /** The unsettled proposals, in order. */
  readonly proposals: Proposal[] = []
  /** The unconfirmed quorum rounds, in order. */
  readonly rounds: (() => void)[] = []
  readonly replies: Reply[] = []
  now: number
  #lastId = 0

  constructor(entries: readonly LeaseEntry[] = [], { epochFloor = 0n, now = 0 } = {}) {
    this.now = now
    this.leaderLeases = new LeaderLeases(
      {
        propose: (operation, settle) => {
          this.proposals.push({ ...read(operation), settle })
        },
        confirm: (then) => void this.rounds.push(then),
        reply: (to, { id, reply }) => void this.replies.push({ to, id, reply }),
      },
      entries.map(itemOf),
      { epochFloor, now },
    )
  }

  /** @returns the id of the request */
  acquire(from: NodeId, number: number, { name = 'n', holder = from, wait = true } = {}): number {
    const rest = { holder, token: token(number), ttlMs: TTL_MS, record: record(0), wait }
    return this.#ask(from, { op: 'acquire', name, ...rest })
  }

  renew(from: NodeId, number: number, { epoch = 1n, name = 'n' } = {}): number {
    return this.#ask(from, { op: 'renew', name, epoch, holder: from, token: token(number) })
  }

  update(from: NodeId, number: number, sequence: number, epoch = 1n): number {
    const claim = { name: 'n', epoch, holder: from, token: token(number) }
    return this.#ask(from, { op: 'update', ...claim, sequence, record: record(sequence) })
  }

  release(from: NodeId, number: number, { epoch = 1n, holder = from } = {}): number {
    return this.#ask(from, { op: 'release', name: 'n', epoch, holder, token: token(number) })
  }

  watch(from: NodeId, name = 'n'): number {
    return this.#ask(from, { op: 'watch', name })
  }

  cancel(from: NodeId, id: number): void {
    this.leaderLeases.frame(from, { cancel: id }, this.now)
  }

  /** Settles the oldest proposal as applied or, with false, as certainly not applied. */
  settle(isApplied = true): Proposal {
    const proposal = this.proposals.shift()
    if (proposal === undefined) throw new Error('nothing is proposed')
    proposal.settle(isApplied)
    return proposal
  }

  /** Confirms the oldest quorum round. */
  hear(): void {
    const round = this.rounds.shift()
    if (round === undefined) throw new Error('nothing is to be confirmed')
    round()
  }

  /** Returns the replies since the last call. */
  take(): readonly Reply[] {
    return this.replies.splice(0)
  }

  tick(now: number): void {
    this.now = now
    this.leaderLeases.tick(now)
  }

  #ask(from: NodeId, request: LeaseRequest): number {
    const id = ++this.#lastId
    this.leaderLeases.frame(from, { id, request }, this.now)
    return id
  }
}

/** A lease that `holder` has been granted. */
export function heldBy(holder: NodeId, init: Partial<LeaseEntry> = {}): LeaseEntry {
  return {
    name: 'n',
    epoch: 1n,
    version: 1n,
    holder,
    ttlMs: TTL_MS,
    record: record(0),
    token: token(1),
    sequence: 0,
    ...init,
  }
}

function itemOf(entry: LeaseEntry): KeyValue {
  const value = encodeLeaseEntry(entry)
  return { key: LEASES_PREFIX + entry.name, value, createRevision: 1n, modRevision: 1n }
}

function read(operation: Operation): Omit<Proposal, 'settle'> {
  if (operation.type !== 'transact') throw new Error(`proposed ${operation.type}`)
  const { compare, success } = operation.transaction
  const [put, ...others] = success
  const [expected, ...more] = compare
  if (put?.type !== 'put' || expected === undefined || others.length + more.length > 0) {
    throw new Error('an entry is one put, and one comparison before it')
  }
  if (expected.key !== put.key) throw new Error('compared is another key')
  if ('modRevision' in expected && expected.modRevision !== 0n) throw new Error('what revision?')
  const before = 'value' in expected ? decodeLeaseEntry(expected.value) : undefined
  return { key: put.key, entry: decodeLeaseEntry(put.value), before }
}
