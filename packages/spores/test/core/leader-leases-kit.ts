import type { KeyValue, NodeId } from '@mycelium/interface'
import {
  decodeLeaseEntry,
  encodeLeaseEntry,
  LEASE_TOKEN_BYTES,
  type LeaseEntry,
  type LeaseReply,
  type LeaseRequest,
} from '@mycelium/lease/core'
import { LEASES_PREFIX } from '../../src/constants.ts'
import { LeaderLeases } from '../../src/core/leader-leases.ts'
import type { Operation } from '../../src/core/model.ts'

export const [A, B, C] = ['a', 'b', 'c'] as NodeId[] as [NodeId, NodeId, NodeId]
export const TTL_MS = 1_000

/** What the desk has proposed: `settle` says what became of it. */
export interface Proposal {
  readonly key: string
  readonly entry: LeaseEntry
  /** What has to stand there; `undefined`: nothing. */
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
  /** Not settled yet, in order. */
  readonly proposals: Proposal[] = []
  /** Rounds that are not heard yet, in order. */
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

  /** @returns the number of the request */
  acquire(from: NodeId, number: number, { name = 'n', holder = from, wait = true } = {}): number {
    const rest = { holder, token: token(number), ttlMs: TTL_MS, record: record(0), wait }
    return this.#ask(from, { op: 'acquire', name, ...rest })
  }

  renew(from: NodeId, number: number, { epoch = 1n, name = 'n' } = {}): number {
    return this.#ask(from, { op: 'renew', name, epoch, holder: from, token: token(number) })
  }

  update(from: NodeId, number: number, sequence: number): number {
    const claim = { name: 'n', epoch: 1n, holder: from, token: token(number) }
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

  /** The oldest entry is applied, or, with false, surely not. */
  settle(isApplied = true): Proposal {
    const proposal = this.proposals.shift()
    if (proposal === undefined) throw new Error('nothing is proposed')
    proposal.settle(isApplied)
    return proposal
  }

  /** The oldest round was heard by a quorum. */
  hear(): void {
    const round = this.rounds.shift()
    if (round === undefined) throw new Error('nothing is to be confirmed')
    round()
  }

  /** Replies since the last time. */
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
