/** Owns the component's parts, and manages the lifecycle from no log to a log, and to the next. */
import { join } from 'node:path'
import {
  codeOf,
  type NodeContext,
  NotReadyError,
  ReconcileLoop,
  withRemedy,
} from '@mycelium/component'
import { type MandatedState, NotMemberError, mandatedOf } from '@mycelium/identity'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { SEAT } from '../core/members.ts'
import { type Codec, encode } from '../wire.ts'
import { beginningOf, CHARTER, fullNodesIn } from './signed-genesis.ts'
import { Reconciler, type ReconcilerDeps } from './reconciler.ts'
import { ProposalStore } from './store/proposals.ts'
import { homeOf } from './store/files.ts'
import { Bootstrap } from './bootstrap.ts'
import { type Card, PeerRpc, PEER_MESSAGE_BYTES, type Question } from './peer-rpc.ts'
import { saveProgress, type Progress, openProgress } from './store/progress.ts'
import { PROPOSAL } from './proposal.ts'
import { NOTHING_RESOLVED, type DecidedState } from './decided-state.ts'
import type { Rule } from './terms.ts'
import { VoteKeys } from './vote-keys.ts'

/** The time between two passes of the reconcile loop while nothing wakes it. */
const POLL_INTERVAL_MS = 1_000
/**
 * How long founding may take, since the others must start their component first. For the first
 * half, it waits for all connected nodes.
 */
const FOUNDING_MS = 20_000
/** How long to wait for the other members to open a log that this node has just opened. */
const SEATING_MS = 5_000
/** The delay before reopening the log after any failure but the first, such as a full disk. */
const REOPEN_MS = 10_000

export class LogManager implements ReconcilerDeps, AsyncDisposable {
  readonly context: NodeContext
  readonly rules: readonly Rule[]
  readonly state: MandatedState
  readonly docket: ProposalStore
  readonly lobby: PeerRpc
  readonly looks: ReconcileLoop
  readonly founding: Bootstrap
  /** The open log's reconciler. It is absent if there is no log or it cannot be opened. */
  council: Reconciler | undefined
  /** Why the last reconcile pass failed, if it did. */
  failure: string | undefined
  readonly #keys: VoteKeys
  readonly #ended = new AbortController()
  /** The saved progress, which is used while no log is open. */
  #minutes: Progress | undefined
  #founders = 0
  #openedAt = 0
  #reopenAt = -Infinity
  #looking: Promise<void> | undefined

  constructor(context: NodeContext, rules: readonly Rule[]) {
    const { clock, logger, membership } = context
    const { state } = mandatedOf(membership)
    const { signal } = this.#ended
    this.context = context
    this.rules = rules
    this.state = state
    this.docket = new ProposalStore(join(homeOf(context), 'proposals'))
    this.looks = new ReconcileLoop(context, {
      name: 'consensus',
      intervalMs: POLL_INTERVAL_MS,
      signal,
    })
    const keys = (this.#keys = new VoteKeys(context))
    const lobby = (this.lobby = new PeerRpc({
      clock,
      logger,
      signal,
      transport: context.transport('consensus-lobby', { messageBytesMax: PEER_MESSAGE_BYTES }),
      card: () => this.#card(),
      answer: (from, question) => this.#answer(from, question),
      heard: (from, card) => this.#hear(from, card),
    }))
    this.founding = new Bootstrap({ context, state, lobby, keys, followed: () => this.council })
  }

  /** Whether this node has a log or is founding one. */
  get isInUse(): boolean {
    return this.founding.adopted !== undefined || this.#founders > 0
  }

  get resolved(): DecidedState {
    return (this.council?.minutes ?? this.#minutes)?.resolved ?? NOTHING_RESOLVED
  }

  /** Loads the saved state. Call it before the node listens, so decisions apply from the start. */
  async load(): Promise<void> {
    this.#minutes = await openProgress(this.context)
    await this.founding.load()
    await this.docket.load()
  }

  async start(): Promise<void> {
    this.lobby.start()
    await this.#look()
    this.#looking = this.looks.run(() => this.#look())
  }

  /** Returns the open log, founding it if there is none. Rejects with `ERR_NODE_NOT_READY`. */
  async convene(options: AbortOptions): Promise<Reconciler> {
    const { clock, fabric } = this.context
    const patientUntil = clock.now() + FOUNDING_MS / 2
    let obstacle: Error | undefined
    const isFounded = async (): Promise<boolean> => {
      if (this.founding.adopted) return true
      const awaited = clock.now() < patientUntil ? fabric.peers.map(({ peer }) => peer) : []
      obstacle = await this.founding.found(awaited)
      return obstacle === undefined
    }
    this.#founders++
    try {
      const isThere = await this.looks.until(isFounded, { ...options, withinMs: FOUNDING_MS })
      if (!isThere && obstacle) throw obstacle
    } finally {
      this.#founders--
    }
    this.looks.wake()
    await this.looks.until(() => this.#isOpen || this.failure !== undefined, options)
    const { council } = this
    if (!council) throw new NotReadyError(`the log of decisions is not open: ${this.failure}`)
    // The others open a new log a moment later, and would miss requests sent before that.
    const isFull = (): boolean => {
      const { deciders, voters } = council
      return fabric.peers.every(({ peer }) => !deciders.includes(peer) || voters.includes(peer))
    }
    const withinMs = this.#openedAt + SEATING_MS - clock.now()
    await this.looks.until(isFull, { ...options, withinMs })
    return council
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#ended.abort(new NotReadyError('the node stops'))
    await this.#looking
    await this.lobby.settled()
    await this.council?.[Symbol.asyncDispose]()
    await this.#keys[Symbol.asyncDispose]()
  }

  get #isOpen(): boolean {
    return this.council?.charter === this.founding.adopted?.charter
  }

  async #look(): Promise<void> {
    const { clock, logger, membership } = this.context
    try {
      if (membership.state === undefined) throw new NotMemberError()
      if (clock.now() < this.#reopenAt) return
      await this.#open()
      await this.council?.look()
      this.failure = undefined
    } catch (error) {
      const failure = withRemedy(error)
      if (failure !== this.failure) logger.log('error', 'decisions are held up', { error })
      this.failure = failure
    }
    this.lobby.look(fullNodesIn(this.state))
  }

  async #open(): Promise<void> {
    const {
      context,
      council: former,
      founding: { adopted },
    } = this
    if (adopted === undefined || (this.#isOpen && !former?.failure)) return
    const { charter, log } = adopted
    const { generation, resolved } = beginningOf(charter.genesis)
    this.council = undefined
    this.#minutes = former?.minutes ?? this.#minutes
    await former?.[Symbol.asyncDispose]()
    let council: Reconciler | undefined
    try {
      if (former?.failure && former.charter === charter) throw former.failure
      if (this.#minutes?.log !== log) {
        const before = this.#minutes ?? { isBound: false, decided: [] }
        this.#minutes = await saveProgress(context, { ...before, log, height: 0, resolved })
      }
      const key = await this.#keys.open(generation)
      council = new Reconciler(this, { charter, key, minutes: this.#minutes })
      await council.start()
      this.council = council
      this.#openedAt = context.clock.now()
      this.lobby.doubt()
    } catch (error) {
      this.#reopenAt = context.clock.now() + (this.#reopenAt === -Infinity ? 0 : REOPEN_MS)
      await council?.[Symbol.asyncDispose]()
      await this.#keys.close(generation)
      if (codeOf(error) === 'ERR_CONSENSUS_FOLDER') await this.#keys.disown(generation)
      throw error
    }
  }

  #card(): Card {
    const items = [...this.docket.items]
    const said = (word: boolean): string[] =>
      items.filter(([, { isApproved }]) => isApproved === word).map(([id]) => id)
    const council = this.#isOpen ? this.council : undefined
    return {
      log: this.founding.adopted?.log,
      height: council?.minutes.height ?? 0,
      seat: council?.seat,
      approved: said(true),
      rejected: said(false),
    }
  }

  async #answer(from: NodeId, question: Question): Promise<Uint8Array | undefined> {
    const as = <Value>(codec: Codec<Value>, value: Value | undefined): Uint8Array | undefined =>
      value === undefined ? undefined : encode(codec, value)
    switch (question.type) {
      case 'charter':
        return as(CHARTER, this.founding.adopted?.charter)
      case 'proposal':
        return as(PROPOSAL, this.docket.items.get(question.id)?.proposal)
      case 'seat':
        return as(SEAT, await this.founding.seat(question.generation))
      case 'pledge':
        return as(CHARTER, await this.founding.pledge(question.genesis, from))
    }
  }

  async #hear(from: NodeId, card: Card): Promise<void> {
    const { founding } = this
    if (card.log === undefined) {
      // That this node has no log may be the missing fact for accepting another node's log.
      const holder = [...this.lobby.cards].find(([, { log }]) => log !== undefined)
      if (holder && !founding.adopted) await founding.learn(holder[0])
    } else if (card.log === founding.adopted?.log) await this.council?.hear(from, card)
    else await founding.learn(from)
    this.looks.wake()
  }
}
