/** Checks Raft's invariants at every step, with a global view of all members. */
import assert from 'node:assert/strict'
import type { Coverage } from '@mycelium/simulator'
import { describeProposal } from '../src/index.ts'
import type {
  Entry,
  LogIndex,
  MemoryStorage,
  Membership,
  Message,
  RaftId,
  RaftStatus,
  RawNode,
  Ready,
  Snapshot,
  Term,
} from '../src/index.ts'

/** The checker's view of one member, which survives restarts. */
export interface ObservedMember {
  readonly id: RaftId
  /** The member's durable log. */
  storage: MemoryStorage
}

interface Member {
  readonly observed: ObservedMember
  /** The term of each entry by index, including entries that are not durable yet. */
  terms: Map<LogIndex, Term>
  base: LogIndex
  last: LogIndex
  term: Term
  commit: LogIndex
  applied: LogIndex
  isUp: boolean
}

interface Committed {
  readonly term: Term
  readonly text: string
  /** The data of a normal entry. */
  readonly data: Uint8Array | undefined
  /** The term of the leader that committed it. */
  readonly inTerm: Term
}

interface Known {
  readonly text: string
  readonly before: Term
  readonly data: Uint8Array | undefined
}

const textOf = (entry: Entry): string => {
  const { term } = entry
  return entry.kind === 'change'
    ? `${term} ${describeProposal(entry)}`
    : `${term} ${Buffer.from(entry.data).toString('latin1')}`
}

export class InvariantChecker {
  readonly #coverage: Coverage
  readonly #members = new Map<RaftId, Member>()
  readonly #leaders = new Map<Term, RaftId>()
  readonly #votes = new Map<string, RaftId>()
  /** The highest term seen on each member's disk. */
  readonly #termsDurable = new Map<RaftId, Term>()
  /** Every entry ever seen, by term and index, with the term of its predecessor. */
  readonly #entries = new Map<string, Known>()
  readonly committed = new Map<LogIndex, Committed>()
  readonly #states = new Map<LogIndex, string>()
  /** The outcomes reported to proposers, which are compared with the log at the end. */
  readonly told = new Map<string, 'applied' | 'dropped'>()
  /** The proposals forwarded to a leader. The network may duplicate them. */
  readonly forwarded = new Set<string>()
  /** The reads by context: the commit index at their start, and who was asked in which term. */
  readonly #reads = new Map<string, { readonly commit: LogIndex; readonly asked: Set<string> }>()
  commit = 0
  /** The newest configuration that any member has applied. */
  membership: Membership
  #membershipIndex = 0

  constructor(coverage: Coverage, start: Snapshot) {
    this.#coverage = coverage
    this.membership = start.membership
    this.commit = start.id.index
  }

  get leaderTerms(): number {
    return this.#leaders.size
  }

  /** Checks a starting member against what it had persisted. */
  started(observed: ObservedMember, status: RaftStatus): void {
    const { id, storage } = observed
    const before = this.#members.get(id)
    const terms = new Map<LogIndex, Term>()
    for (let index = storage.firstIndex - 1; index <= storage.lastIndex; index++) {
      terms.set(index, storage.term(index) ?? 0)
    }
    const { term, commit, applied, lastIndex: last } = status
    const base = storage.firstIndex - 1
    this.#members.set(id, { observed, terms, base, last, term, commit, applied, isUp: true })
    if (before === undefined) return
    const known = this.#termsDurable.get(id) ?? 0
    assert.ok(term >= known, `${id}: term ${known} became ${term} by a restart`)
    const { vote } = storage.hardState
    const given = this.#votes.get(`${id} ${term}`)
    assert.ok(given === undefined || vote === given, `${id} forgot its vote in term ${term}`)
  }

  stopped(id: RaftId): void {
    const member = this.#members.get(id)
    if (member !== undefined) member.isUp = false
  }

  /** Checks a `Ready` before it is executed. */
  ready(id: RaftId, ready: Ready, node: RawNode): void {
    const member = this.#member(id)
    this.#seeTerm(member)
    this.#checkLog(member, ready)
    this.#checkNumbers(member, ready, node)
    if (ready.softState?.role === 'leader') this.#elected(member, node.term)
    for (const entry of ready.committed) this.#checkCommitted(id, entry)
    this.#checkReads(id, ready)
  }

  asked(context: Uint8Array, { id, term }: RawNode): void {
    const read = this.#reads.get(context.join()) ?? { commit: this.commit, asked: new Set() }
    this.#reads.set(context.join(), read)
    read.asked.add(`${id} ${term}`)
  }

  /** Checks reads directly. Clients see a stale one only if its key changed and they still wait. */
  #checkReads(id: RaftId, { readStates, messages }: Ready): void {
    const answers = messages.filter((message) => message.type === 'read-index-response')
    for (const { context, index } of [...readStates, ...answers]) {
      const commit = this.#reads.get(context.join())?.commit ?? Infinity
      assert.ok(index >= commit, `${id} lets read at ${index}, asked when ${commit} was committed`)
    }
    for (const { context, term } of answers) {
      const isOfTerm = this.#reads.get(context.join())?.asked.has(`${id} ${term}`)
      assert.ok(isOfTerm, `${id} answers in term ${term} a read of another term`)
    }
  }

  /** Checks new commits after each call, while their configuration is still in effect. */
  watch(id: RaftId, raw: RawNode): void {
    if (raw.commit > this.commit) this.#committedNow(this.#member(id), raw.status())
  }

  #seeTerm({ observed: { id, storage } }: Member): void {
    const { term } = storage.hardState
    this.#termsDurable.set(id, Math.max(this.#termsDurable.get(id) ?? 0, term))
  }

  #member(id: RaftId): Member {
    const member = this.#members.get(id)
    assert.ok(member !== undefined, `${id} was not started`)
    return member
  }

  /** Checks log matching, and that committed entries are never replaced. */
  #checkLog(member: Member, { entries, snapshot }: Ready): void {
    const { observed } = member
    if (snapshot !== undefined) {
      assert.ok(snapshot.id.index > member.commit, `${observed.id}: snapshot goes backwards`)
      this.#coverage.hit('snapshot restored')
      member.terms = new Map([[snapshot.id.index, snapshot.id.term]])
      member.base = member.last = snapshot.id.index
    }
    const [first] = entries
    if (first === undefined) return
    assert.ok(first.index > member.commit, `${observed.id}: ${first.index} was committed`)
    assert.ok(first.index <= member.last + 1, `${observed.id}: a gap before ${first.index}`)
    if (first.index <= member.last) this.#coverage.hit('entries replaced')
    for (let index = first.index; index <= member.last; index++) member.terms.delete(index)
    for (const entry of entries) {
      const before = member.terms.get(entry.index - 1) ?? -1
      const order = `${before} before ${entry.term}/${entry.index}`
      assert.ok(entry.term >= before, `${observed.id}: terms decrease: ${order}`)
      const key = `${entry.term}/${entry.index}`
      const known = this.#entries.get(key)
      const text = textOf(entry)
      const data = entry.kind === 'normal' ? entry.data : undefined
      if (known === undefined) this.#entries.set(key, { text, before, data })
      else {
        assert.equal(text, known.text, `${observed.id}: two entries ${key}`)
        assert.equal(before, known.before, `${observed.id}: log matching before ${key}`)
      }
      member.terms.set(entry.index, entry.term)
      member.last = entry.index
    }
  }

  #checkNumbers(member: Member, ready: Ready, node: RawNode): void {
    const { id, storage } = member.observed
    const { term, commit, appliedIndex: applied, lastIndex } = node
    assert.ok(term >= member.term, `${id}: term ${member.term} became ${term}`)
    assert.ok(commit >= member.commit, `${id}: commit ${member.commit} became ${commit}`)
    assert.ok(applied >= member.applied, `${id}: applied ${member.applied} became ${applied}`)
    const purged = storage.firstIndex - 1
    const snapshot = storage.snapshot()?.id.index ?? 0
    const order = [purged, snapshot, applied, commit, lastIndex]
    const isOrdered = order.every((value, at) => at === 0 || value >= (order[at - 1] ?? 0))
    assert.ok(isOrdered, `${id}: purged, snapshot, applied, commit, last are ${order.join()}`)
    assert.equal(ready.entries.at(-1)?.index ?? lastIndex, lastIndex, `${id}: last index`)
    Object.assign(member, { term, commit, applied })
  }

  /** Checks election safety and leader completeness. */
  #elected(member: Member, term: Term): void {
    const { id } = member.observed
    const other = this.#leaders.get(term)
    assert.ok(other === undefined || other === id, `two leaders in term ${term}: ${other}, ${id}`)
    if (other === undefined) this.#coverage.hit('leader elected')
    this.#leaders.set(term, id)
    for (const [index, entry] of this.committed) {
      if (entry.inTerm >= term || index < member.base) continue
      const own = member.terms.get(index)
      assert.equal(own, entry.term, `leader ${id} of term ${term} lacks ${entry.term}/${index}`)
    }
  }

  /** Checks that the first member to commit an entry is a leader, and that a majority stored it. */
  #committedNow(member: Member, { commit, term, membership }: RaftStatus): void {
    const { id } = member.observed
    for (let index = this.commit + 1; index <= commit; index++) {
      const entryTerm = member.terms.get(index)
      assert.ok(entryTerm !== undefined, `${id} commits ${index} without having it`)
      const { text = '', data } = this.#entries.get(`${entryTerm}/${index}`) ?? {}
      this.committed.set(index, { term: entryTerm, text, data, inTerm: term })
      if (entryTerm < term) this.#coverage.hit('entry of an older term committed')
      this.#checkLeaders(index, entryTerm, term)
    }
    const lastTerm = member.terms.get(commit) ?? 0
    assert.equal(lastTerm, term, `${id} commits ${lastTerm}/${commit} by counting, in term ${term}`)
    for (const voters of [membership.voters, membership.votersOutgoing]) {
      const holders = voters.filter((voter) =>
        this.#holds(voter, { term: lastTerm, index: commit }),
      )
      const isQuorum = voters.length === 0 || holders.length > voters.length / 2
      assert.ok(isQuorum, `${id} commits ${commit}: of ${voters.join()} ${holders.join()} have it`)
    }
    this.commit = commit
  }

  #holds(id: RaftId, { term, index }: { readonly term: Term; readonly index: LogIndex }): boolean {
    const storage = this.#members.get(id)?.observed.storage
    if (storage === undefined) return false
    return index < storage.firstIndex - 1 || storage.term(index) === term
  }

  /** Checks leader completeness for leaders elected before an older leader committed this entry. */
  #checkLeaders(index: LogIndex, entryTerm: Term, inTerm: Term): void {
    for (const [term, id] of this.#leaders) {
      const member = this.#members.get(id)
      if (term <= inTerm || member?.term !== term || !member.isUp || index < member.base) continue
      assert.equal(member.terms.get(index), entryTerm, `leader ${id} of ${term} lacks ${index}`)
    }
  }

  /** Checks state machine safety. */
  #checkCommitted(id: RaftId, entry: Entry): void {
    const known = this.committed.get(entry.index)
    assert.ok(known !== undefined, `${id} applies ${entry.index}, which nobody committed`)
    assert.equal(textOf(entry), known.text, `${id} applies something else at ${entry.index}`)
  }

  /** Checks that what an outgoing message promises is durable. */
  sent(id: RaftId, message: Message): void {
    const member = this.#member(id)
    this.#seeTerm(member)
    const { storage } = member.observed
    const { hardState } = storage
    const { type, term, from } = message
    if (from !== id) return // It is a forwarded request.
    if (type === 'vote' || (type === 'vote-response' && message.isGranted)) {
      const vote = type === 'vote' ? id : message.to
      const key = `${id} ${term}`
      const given = this.#votes.get(key)
      assert.ok(given === undefined || given === vote, `${id} votes twice in term ${term}`)
      this.#votes.set(key, vote)
      const isDurable =
        hardState.term > term || (hardState.term === term && hardState.vote === vote)
      assert.ok(isDurable, `${id} votes in term ${term} before that is durable`)
    } else if (type === 'append-response' && message.rejected === undefined) {
      const { index } = message
      // A leader of a later, persisted term may have replaced the entries since.
      const isDurable = index <= storage.lastIndex || hardState.term > term
      assert.ok(isDurable, `${id} acknowledges ${index} before it is durable`)
      assert.ok(hardState.term >= term, `${id} answers in term ${term} before that is durable`)
    }
  }

  applied(id: RaftId, index: LogIndex, membership: Membership | undefined): void {
    if (membership === undefined || index <= this.#membershipIndex) return
    this.#membershipIndex = index
    this.membership = membership
    const { votersOutgoing, autoLeave } = membership
    const isJoint = votersOutgoing.length > 0
    const way = autoLeave ? 'joint, left by itself' : 'joint, left when told'
    this.#coverage.hit(isJoint ? `membership: ${way}` : 'membership: simple')
    assert.ok(membership.voters.length > 0, `${id} applied a membership without voters`)
  }

  /** Checks that the state at an index is the same on all members and in all snapshots. */
  state(id: RaftId, index: LogIndex, state: Uint8Array): void {
    const text = Buffer.from(state).toString('latin1')
    const known = this.#states.get(index)
    if (known !== undefined) assert.equal(text, known, `${id}: another state at ${index}`)
    this.#states.set(index, text)
  }
}
