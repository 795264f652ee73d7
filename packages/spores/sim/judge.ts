/**
 * The invariant checker, which sees all members of all groups. It checks that a term has one
 * leader, that applied entries never change, that equal logs give equal states, and that no client
 * operation is executed twice.
 */
import assert from 'node:assert/strict'
import type { Clock, KeyValue } from '@mycelium/interface'
import type { Entry, LogIndex, Membership } from '@mycelium/raft'
import type { Coverage, Trace } from '@mycelium/simulator'
import { KV_PREFIX, LEASES_PREFIX } from '../src/constants.ts'
import type { ChangeBatch, Command, CommandResult } from '../src/core/protocol/model.ts'
import type { PrimaryState } from '../src/core/state/primary-state.ts'
import { decodeCommand } from '../src/wire.ts'
import { CounterJudge } from './counter-judge.ts'
import { LeaseJudge } from './lease-judge.ts'
import { TrueHistory } from './true-history.ts'
import { TtlJudge } from './ttl-judge.ts'

/** What happened at one index of a group's log. */
interface Applied {
  readonly term: number
  readonly kind: string
  readonly data: Uint8Array | undefined
  readonly result: string
  readonly revision: bigint
}

export interface GroupRecord {
  readonly name: string
  readonly history: TrueHistory
  readonly leaders: Map<number, string>
  readonly entries: Map<LogIndex, Applied>
  readonly digests: Map<LogIndex, string>
  /** The first result of each operation of each session. */
  readonly executed: Map<string, string>
  /** The newest membership that any member has applied. */
  membership: Membership
  membershipIndex: LogIndex
  epochFloor: bigint
  /** The values of the clients' keys when the group started. */
  readonly firstValues: ReadonlyMap<string, string>
}

/** The group and revision at which a client's value was written. Each value is written once. */
export interface Execution {
  readonly group: string
  readonly revision: bigint
}

/** Whole states are compared at every index that is a multiple of this. */
const DIGEST_EVERY = 32

export class Judge {
  readonly clock: Clock
  readonly coverage: Coverage
  readonly leases: LeaseJudge
  readonly ttl: TtlJudge
  readonly counters: CounterJudge
  readonly executions: Map<string, Execution> = new Map()
  readonly #groups = new Map<string, GroupRecord>()

  constructor(deps: { readonly clock: Clock; readonly coverage: Coverage; readonly trace: Trace }) {
    this.clock = deps.clock
    this.coverage = deps.coverage
    this.leases = new LeaseJudge(deps)
    this.ttl = new TtlJudge(deps)
    this.counters = new CounterJudge(deps)
  }

  /** Records the start of a group with this state and membership. */
  began(name: string, state: PrimaryState, membership: Membership): void {
    const under = (prefix: string): readonly KeyValue[] =>
      state.range({ prefix }, { limit: Infinity }).items
    for (const { value } of under(LEASES_PREFIX)) this.leases.began(name, value)
    this.#groups.set(name, {
      name,
      history: new TrueHistory(state),
      leaders: new Map(),
      entries: new Map(),
      digests: new Map(),
      executed: new Map(),
      membership,
      membershipIndex: 0,
      epochFloor: state.epochFloor,
      firstValues: new Map(under(KV_PREFIX).map(({ key, value }) => [key, textOf(value)])),
    })
  }

  group(name: string): GroupRecord {
    const group = this.#groups.get(name)
    assert.ok(group !== undefined, `nobody began the group ${name}`)
    return group
  }

  get groups(): readonly GroupRecord[] {
    return [...this.#groups.values()]
  }

  get leaderTerms(): number {
    return this.groups.reduce((sum, { leaders }) => sum + leaders.size, 0)
  }

  /** Checks election safety: a term has at most one leader. */
  elected(name: string, raftId: string, term: number): void {
    const { leaders } = this.group(name)
    const other = leaders.get(term)
    const isAlone = other === undefined || other === raftId
    assert.ok(isAlone, `two leaders in term ${term} of ${name}: ${other}, ${raftId}`)
    leaders.set(term, raftId)
  }

  membership(name: string, membership: Membership, index: LogIndex): void {
    const group = this.group(name)
    if (index <= group.membershipIndex) return
    const [before, now] = [group.membership, membership]
    if (before.voters.join() !== now.voters.join()) this.coverage.hit('voters changed')
    group.membership = membership
    group.membershipIndex = index
  }

  /** Called during `apply`. The first member to create a revision defines its content. */
  revised(name: string, batch: ChangeBatch): void {
    const { history } = this.group(name)
    if (batch.revision <= history.newest) return
    history.made(batch)
    this.counters.revised(batch)
    for (const { key, current } of batch.changes) {
      if (current === undefined || !key.startsWith(KV_PREFIX)) continue
      const value = textOf(current.value)
      // One transaction may write it to several keys.
      const before = this.executions.get(value)
      const isOnce = before === undefined || before.revision === batch.revision
      assert.ok(isOnce, `${value} was written at ${before?.revision} and at ${batch.revision}`)
      this.executions.set(value, { group: name, revision: batch.revision })
    }
  }

  /** Checks that all members, in all their runs, apply an entry with the same result. */
  applied(
    { name, raftId }: { readonly name: string; readonly raftId: string },
    entry: Entry,
    { result, state }: { readonly result: CommandResult | undefined; readonly state: PrimaryState },
  ): void {
    const group = this.group(name)
    const { index, term, kind } = entry
    const data = entry.kind === 'normal' ? entry.data : undefined
    const words = describeResult(result)
    const known = group.entries.get(index)
    if (known === undefined) {
      group.entries.set(index, { term, kind, data, result: words, revision: state.revision })
      if (data !== undefined && data.length > 0) this.#first(group, data, { result, words, state })
    } else {
      const isSame =
        known.term === term &&
        known.kind === kind &&
        Buffer.compare(known.data ?? NO, data ?? NO) === 0
      assert.ok(isSame, `${raftId} of ${name} applies something else at ${index}`)
      assert.equal(words, known.result, `${raftId} of ${name}: another result at ${index}`)
      assert.equal(state.revision, known.revision, `${raftId} of ${name}: revision at ${index}`)
    }
    if (index % DIGEST_EVERY === 0) this.state(name, raftId, index, state)
  }

  /** Checks that all members have the same state at an index. */
  state(name: string, raftId: string, index: LogIndex, state: PrimaryState): void {
    const { digests } = this.group(name)
    const digest = state.digest()
    const known = digests.get(index) ?? digest
    assert.equal(digest, known, `${raftId} of ${name}: another state at ${index}`)
    digests.set(index, digest)
  }

  /** Checks a command when the first member applies it. */
  #first(
    group: GroupRecord,
    data: Uint8Array,
    seen: {
      readonly result: CommandResult | undefined
      readonly words: string
      readonly state: PrimaryState
    },
  ): void {
    const command = decodeCommand(data)
    const { result, state } = seen
    switch (command.type) {
      case 'client':
        if (result?.type === 'result') {
          this.counters.executed(group.history, command.operation, result.result)
        }
        return this.#executedOnce(group, command, seen.words)
      case 'restored':
        this.coverage.hit('restored')
        group.epochFloor = state.epochFloor
        return group.history.jumped(state.revision)
      case 'server':
        return this.#server(group, command, result)
      case 'set-quota':
        return this.coverage.hit('quota set')
      case 'open-session':
      case 'open-spaces':
      case 'open-extensions':
      case 'expire':
      case 'compact':
        return
    }
  }

  #executedOnce(
    { name, executed }: GroupRecord,
    { session, sequence, operation }: Extract<Command, { type: 'client' }>,
    words: string,
  ): void {
    const key = `${session} ${sequence}`
    const before = executed.get(key)
    const isLost = words.includes('session-lost')
    if (isLost) this.coverage.hit('session lost')
    if (before === undefined) {
      if (!isLost) executed.set(key, words)
      if (operation.type === 'revoke') this.ttl.revoked(name, operation.leaseId)
      return
    }
    this.coverage.hit(isLost ? 'repeated after it was forgotten' : 'repeated and not executed')
    if (!isLost) assert.equal(words, before, `${name}: operation ${key} has two results`)
  }

  #server(
    group: GroupRecord,
    { operation }: Extract<Command, { type: 'server' }>,
    result: CommandResult | undefined,
  ): void {
    if (result?.type !== 'result') return
    if (operation.type === 'revoke' && result.result.type === 'revoked') {
      return this.ttl.ended(group.name, operation.leaseId)
    }
    if (operation.type !== 'transact' || result.result.type !== 'transacted') return
    if (!result.result.succeeded) return
    for (const mutation of operation.transaction.success) {
      if (mutation.type !== 'put' || !mutation.key.startsWith(LEASES_PREFIX)) continue
      this.leases.written(group, mutation.value)
    }
  }
}

const NO = new Uint8Array()

function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('latin1')
}

function describeResult(result: CommandResult | undefined): string {
  if (result === undefined) return ''
  if (result.type === 'session') return `session ${result.session}`
  if (result.type !== 'result') return result.type
  const { result: one } = result
  switch (one.type) {
    case 'transacted':
      return `${one.succeeded ? 'transacted' : 'differs'} ${one.revision}`
    case 'granted':
      return `granted ${one.leaseId}`
    case 'incremented':
      return `incremented ${one.value} ${one.revision}`
    case 'revoked':
    case 'applied':
      return one.type
    case 'refused':
      return `refused: ${one.why.code}`
  }
}
