/** A node's part in one log: it applies the decisions, and does the work of a member. */
import { createHmac } from 'node:crypto'
import { codeOf, type NodeContext, NotReadyError, type ReconcileLoop } from '@mycelium/component'
import { createCrypto, type MandatedState, mandatedOf } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import type { Consensus, Decision, Proposal as Asked } from '../consensus-types.ts'
import { createConsensus } from '../create-consensus.ts'
import { CONSENSUS_MESSAGE_BYTES, HOUR_MS, MEMBERS_MAX } from '../constants.ts'
import { Absences } from '../core/absences.ts'
import type { Change } from '../core/entry.ts'
import type { LastState } from '../core/lineage.ts'
import {
  decodeMemberChange,
  encodeMemberChange,
  type MemberChange,
  type Seat,
} from '../core/members.ts'
import { hashOf, hashOfBytes, isSigned } from '../core/signed.ts'
import type { Hash } from '../wire.ts'
import { type SignedGenesis, fullNodesIn, isBehind } from './signed-genesis.ts'
import type { ProposalStore } from './store/proposals.ts'
import type { Card, PeerRpc } from './peer-rpc.ts'
import { DECIDED_MAX, saveProgress, type Progress } from './store/progress.ts'
import {
  maySeat,
  objectionTo,
  type NetworkView,
  networkViewOf,
  ruleFor,
} from './proposal-checks.ts'
import {
  changeOf,
  PROPOSAL,
  type Proposal,
  PROPOSAL_BODY,
  PROPOSAL_MS,
  proposalIn,
  describeMotion,
} from './proposal.ts'
import {
  permitsOf,
  type DecidedState,
  decidedStateAfter,
  decidedStateAfterPardon,
} from './decided-state.ts'
import { type Rule, shortOf } from './terms.ts'
import type { VoteKey } from './vote-keys.ts'

/**
 * How long an entry's signatures are valid, allowing for clock skew. They are collected once a
 * quorum has approved.
 */
const ENTRY_MS = 600_000
/** How long other nodes leave it to the proposer to issue an exclusion, since once is enough. */
const PROPOSER_GRACE_MS = 5_000
/** The delay before retrying a change that failed for any reason but being superseded. */
const RETRY_MS = 5_000

export interface ReconcilerDeps {
  readonly context: NodeContext
  readonly state: MandatedState
  readonly rpc: PeerRpc
  readonly proposalStore: ProposalStore
  readonly loop: ReconcileLoop
  readonly rules: readonly Rule[]
}

export interface ReconcilerInit {
  readonly signedGenesis: SignedGenesis
  readonly key: VoteKey
  readonly progress: Progress
}

export const idOf = (proposal: Proposal): Hash => hashOf(createCrypto(), PROPOSAL, proposal)

/** Derives the next key of a rotation, so its proposer still has it after a restart. */
export const secretOf = (seed: Uint8Array, nonce: Uint8Array): Uint8Array =>
  new Uint8Array(createHmac('sha256', seed).update('mycelium/rotation/1\0').update(nonce).digest())

export class Reconciler implements AsyncDisposable {
  readonly consensus: Consensus
  readonly signedGenesis: SignedGenesis
  readonly seat: Seat
  progress: Progress
  /** The error with which consensus stopped by itself. */
  failure: Error | undefined
  readonly #deps: ReconcilerDeps
  readonly #self: NodeId
  /** When each pending or failed change may be tried again. */
  readonly #tries = new Map<Hash, number>()
  readonly #absences = new Absences()
  #appliedHeight: bigint
  #appliedAt = 0
  #barred: readonly NodeId[] = []

  constructor(deps: ReconcilerDeps, { signedGenesis, key, progress }: ReconcilerInit) {
    const { clock, random, signer, transport, trust, membership } = deps.context
    this.#deps = deps
    this.#self = membership.node
    this.signedGenesis = signedGenesis
    this.seat = key.seat
    this.progress = progress
    this.#appliedHeight = BigInt(progress.height)
    this.consensus = createConsensus(
      {
        clock,
        random,
        signer,
        votes: key.votes,
        transport: transport('consensus', { messageBytesMax: CONSENSUS_MESSAGE_BYTES }),
        compute: async (task, options) => {
          if (!trust.compute) throw new NotReadyError('this node does not run tasks for others')
          return await trust.compute(task, options)
        },
        // Wait instead of rejecting, because the proposer may have newer information.
        approve: (asked, options) => deps.loop.until(() => this.#signs(asked), options),
      },
      { genesis: signedGenesis.genesis },
    )
    this.consensus.addEventListener('height', () => deps.loop.wake())
    this.consensus.addEventListener('error', ({ detail }) => (this.failure = detail))
    this.consensus.addEventListener('approve:error', ({ detail: error }) =>
      deps.context.logger.log('debug', 'not approved', { error }),
    )
  }

  get deciders(): readonly NodeId[] {
    return this.consensus.status.members
  }

  /** The members that are connected and have the vote key that the log knows. */
  get voters(): readonly NodeId[] {
    const seated = this.consensus.status.seats.filter((seat) => this.#holds(seat))
    return seated.map(({ signer }) => signer)
  }

  /** Members that have been unreachable for longer than a restart takes. */
  get absent(): readonly NodeId[] {
    return this.#absences.absent(this.#deps.context.clock.now())
  }

  get decidedState(): DecidedState {
    return this.progress.decidedState
  }

  get barred(): readonly NodeId[] {
    return this.deciders.filter((node) => this.consensus.barredUntil(node) !== undefined)
  }

  get view(): NetworkView {
    const { state, context } = this.#deps
    const { decidedState, deciders, barred } = this
    const liars = deciders.filter((node) => this.consensus.trustOf(node) === 0)
    return networkViewOf(state, context.members(), { decidedState, deciders, barred, liars })
  }

  lastState(): LastState {
    return this.consensus.lastState()
  }

  /** Returns the connected members that have approved, or rejected, a proposal. */
  who(said: 'approved' | 'rejected', id: Hash): NodeId[] {
    const { cards } = this.#deps.rpc
    return this.deciders.filter((node) => cards.get(node)?.[said].includes(id))
  }

  isDecided(id: Hash): boolean {
    return this.progress.decided.some((one) => one.id === id)
  }

  async start(): Promise<void> {
    await this.consensus.start()
    this.#barred = this.barred
  }

  /** Fetches the proposals that a member approves. */
  async hear(from: NodeId, { approved }: Card): Promise<void> {
    const { proposalStore, rpc, context, state } = this.#deps
    const full = fullNodesIn(state)
    for (const id of full.includes(from) ? approved : []) {
      if (proposalStore.items.has(id) || this.isDecided(id)) continue
      const proposal = await rpc.ask(from, { type: 'proposal', id }, PROPOSAL)
      if (!proposal || idOf(proposal) !== id) return
      const isFit = this.#isOpen(id, proposal) && proposalIn(changeOf(proposal))
      if (
        !isFit ||
        !isSigned(createCrypto(), PROPOSAL_BODY, proposal) ||
        proposalStore.items.has(id)
      )
        continue
      if (!(await proposalStore.add(id, { proposal, isApproved: undefined }))) continue
      const what = describeMotion(proposal.body.motion)
      context.logger.log('info', 'proposed', { id: shortOf(id), by: proposal.signer, what })
    }
  }

  /** Runs one pass. It acts on state rather than on events, so a restart loses nothing. */
  async reconcile(): Promise<void> {
    await this.#follow()
    await this.#reconcileProposals()
    const { cards } = this.#deps.rpc
    this.#absences.observe(this.deciders, (node) => cards.has(node), this.#deps.context.clock.now())
    const changes: MemberChange[] = [{ type: 'seat', seat: this.seat }]
    for (const node of this.deciders.includes(this.#self) ? this.deciders : []) {
      changes.push({ type: 'remove', node }, { type: 'pardon', node })
    }
    const full = fullNodesIn(this.#deps.state)
    for (const change of changes)
      if (this.#wants(change, full)) this.#put(encodeMemberChange(change))
    if (full.includes(this.#self)) await this.#doDuties()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.consensus.stop()
  }

  async #follow(): Promise<void> {
    const { context, state, rpc } = this.#deps
    const [after, until] = [this.#appliedHeight, this.consensus.status.height]
    // An old quorum policy would undo later members and keys, and cut this node off midway.
    const { log, isBound } = this.progress
    if (!isBound && isBehind({ log, height: Number(until) }, state, rpc.cards)) return
    let next = this.progress
    for await (const decision of this.consensus.decisions({ after, until })) {
      next = this.#apply(next, decision)
    }
    if (next !== this.progress) {
      this.progress = await saveProgress(context, { ...next, height: Number(until) })
      this.#appliedAt = context.clock.now()
    }
    if (until > after) this.#appliedHeight = until
    const { barred } = this
    for (const node of barred.filter((one) => !this.#barred.includes(one))) {
      context.audit.append({ event: 'trust:barred', node })
      context.logger.log('warn', 'barred', { node })
    }
    this.#barred = barred
  }

  #apply(before: Progress, decision: Decision): Progress {
    const { audit, logger } = this.#deps.context
    const height = Number(decision.height)
    const change = decodeMemberChange(decision)
    if (change) {
      const node = change.type === 'seat' ? change.seat.signer : change.node
      audit.append({ event: `decisions:${change.type}`, node, detail: { height } })
      const { decidedState } = before
      return {
        ...before,
        decidedState:
          change.type === 'seat' ? decidedState : decidedStateAfterPardon(decidedState, node),
      }
    }
    const proposal = proposalIn(decision)
    if (proposal === undefined) return before
    const [id, what, by] = [idOf(proposal), describeMotion(proposal.body.motion), proposal.signer]
    audit.append({ event: 'proposal:decided', node: by, detail: { id, what, height } })
    logger.log('info', 'decided', { what })
    const decided = [...before.decided, { id, what, by, height, at: decision.decidedAt }]
    return {
      ...before,
      decidedState: decidedStateAfter(before.decidedState, proposal),
      decided: decided.slice(-DECIDED_MAX),
    }
  }

  async #reconcileProposals(): Promise<void> {
    const { proposalStore, rules, context } = this.#deps
    if (proposalStore.items.size === 0) return
    const { view } = this
    for (const [id, { proposal, isApproved }] of [...proposalStore.items]) {
      if (!this.#isOpen(id, proposal)) {
        await proposalStore.remove(id)
        continue
      }
      const { motion } = proposal.body
      if (!this.deciders.includes(this.#self) || objectionTo(motion, view)) continue
      const rule = ruleFor(motion, view)
      if (isApproved === undefined && rule && rules.includes(rule)) {
        await proposalStore.setVote(id, (before) => before ?? true)
        context.audit.append({ event: 'proposal:approved', detail: { id, rule } })
      }
      if (this.who('approved', id).length >= this.consensus.status.quorum)
        this.#put(changeOf(proposal))
    }
  }

  #isOpen(id: Hash, { body: { log, expiresAt }, signer }: Proposal): boolean {
    const { context, state } = this.#deps
    const leftMs = expiresAt - context.clock.unixMs()
    const isInTime = leftMs > 0 && leftMs <= PROPOSAL_MS + HOUR_MS
    return (
      isInTime &&
      log === this.progress.log &&
      !this.isDecided(id) &&
      fullNodesIn(state).includes(signer)
    )
  }

  #signs(asked: Asked): boolean {
    const { context, proposalStore, state } = this.#deps
    // A Byzantine node must not stockpile signatures for a state or time in which nobody would
    // sign.
    if (asked.after > this.#appliedHeight) return false
    if (asked.expiresAt > context.clock.unixMs() + 2 * ENTRY_MS) return false
    const change = decodeMemberChange(asked)
    if (change) return this.#wants(change, fullNodesIn(state))
    const proposal = proposalIn(asked)
    if (proposal === undefined) return false
    const id = idOf(proposal)
    if (!proposalStore.items.get(id)?.isApproved || !this.#isOpen(id, proposal)) return false
    return objectionTo(proposal.body.motion, this.view) === undefined
  }

  /**
   * Returns whether this node supports a membership change. The members follow the full nodes,
   * except that a new member replaces an absent one.
   */
  #wants(change: MemberChange, full: readonly NodeId[]): boolean {
    const { clock } = this.#deps.context
    if (change.type === 'remove') {
      const counts = { membersCount: this.deciders.length, fullNodesCount: full.length }
      return (
        !full.includes(change.node) || this.#absences.isReplaced(change.node, counts, clock.now())
      )
    }
    if (change.type === 'pardon') {
      const motions = this.decidedState.duties.map(({ body }) => body.motion)
      return motions.some((motion) => motion.type === 'pardon' && motion.node === change.node)
    }
    const node = change.seat.signer
    const { seats } = this.consensus.status
    const present = seats.find(({ signer }) => signer === node)
    const isDue = present ? !this.#holds(present) : seats.length < MEMBERS_MAX
    if (!isDue || !full.includes(node) || !this.#holds(change.seat)) return false
    const entries = this.consensus.lineage().changes.map(({ entry }) => entry)
    return maySeat(node, entries, clock.unixMs())
  }

  /** Returns whether the seat's node reports that it currently has this vote key. */
  #holds({ signer, body }: Seat): boolean {
    const { log, seat } = this.#deps.rpc.cards.get(signer) ?? {}
    return (
      log === this.progress.log &&
      seat !== undefined &&
      Buffer.compare(seat.body.voteKey, body.voteKey) === 0
    )
  }

  #put(change: Change): void {
    const {
      loop,
      context: { clock, logger },
    } = this.#deps
    for (const [id, at] of this.#tries) if (at <= clock.now()) this.#tries.delete(id)
    const id = hashOfBytes(createCrypto(), change.data)
    if (this.#tries.has(id)) return
    this.#tries.set(id, Infinity)
    const times = { after: this.#appliedHeight, expiresAt: Math.floor(clock.unixMs()) + ENTRY_MS }
    this.consensus.decide(change, times).then(
      () => this.#tries.delete(id),
      (error: unknown) => {
        logger.log('debug', 'not decided', { key: change.key, error })
        const isOvertaken = codeOf(error) === 'ERR_CONSENSUS_SUPERSEDED'
        this.#tries.set(id, clock.now() + (isOvertaken ? 0 : RETRY_MS))
        if (isOvertaken && this.consensus.status.height > times.after) loop.wake()
      },
    )
  }

  async #doDuties(): Promise<void> {
    const {
      state,
      context: { membership, clock, seed },
    } = this.#deps
    for (const duty of this.decidedState.duties) {
      const { motion, nonce } = duty.body
      const isOwn = duty.signer === this.#self
      if (motion.type === 'exclude' && motion.node !== this.#self) {
        if (!isOwn && clock.now() < this.#appliedAt + PROPOSER_GRACE_MS) continue
        await mandatedOf(membership).exclude(motion.node, motion.lastNumber)
      } else if (motion.type === 'rotate' && isOwn) {
        const permits = permitsOf(duty)
        if (state.acts.some(({ permit }) => permits.includes(permit))) continue
        if (motion.what === 'network-key' && !(await mandatedOf(membership).hasNetworkKey()))
          continue
        await mandatedOf(membership).rotate(motion.what, secretOf(seed, nonce))
      }
    }
  }
}
