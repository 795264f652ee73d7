/** Owns the component's parts, and manages the lifecycle from no log to a log, and to the next. */
import { join } from 'node:path'
import {
  codeOf,
  explainError,
  type NodeContext,
  NotReadyError,
  ReconcileLoop,
} from '@mycelium/component'
import { type MandatedState, NotMemberError, mandatedOf } from '@mycelium/identity'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import type { Advised } from '@mycelium/interface/errors'
import { SEAT } from '../core/members.ts'
import { type Codec, encode } from '../wire.ts'
import { genesisDataOf, SIGNED_GENESIS, fullNodesIn, isCurrent } from './signed-genesis.ts'
import { Reconciler, type ReconcilerDeps } from './reconciler.ts'
import { ProposalStore } from './store/proposals.ts'
import { stateFolderOf } from './store/files.ts'
import { Bootstrap } from './bootstrap.ts'
import { partnersOf } from './partners.ts'
import { type Card, type LobbyRequest, PeerRpc } from './peer-rpc.ts'
import { saveProgress, type Progress, openProgress } from './store/progress.ts'
import { PROPOSAL } from './proposal.ts'
import { INITIAL_STATE, type DecidedState } from './decided-state.ts'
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
  readonly proposalStore: ProposalStore
  readonly rpc: PeerRpc
  readonly loop: ReconcileLoop
  readonly bootstrap: Bootstrap
  /** The open log's reconciler. It is absent if there is no log or it cannot be opened. */
  reconciler: Reconciler | undefined
  /** Why the last reconcile pass failed, if it did. */
  failure: Advised | undefined
  readonly #keys: VoteKeys
  readonly #ended = new AbortController()
  /** The saved progress, which is used while no log is open. */
  #progress: Progress | undefined
  #founders = 0
  #openedAt = 0
  #reopenAt = -Infinity
  #running: Promise<void> | undefined

  constructor(context: NodeContext, rules: readonly Rule[]) {
    const { membership } = context
    const { state } = mandatedOf(membership)
    const { signal } = this.#ended
    this.context = context
    this.rules = rules
    this.state = state
    this.proposalStore = new ProposalStore(join(stateFolderOf(context), 'proposals'))
    this.loop = new ReconcileLoop(context, {
      name: 'consensus',
      intervalMs: POLL_INTERVAL_MS,
      signal,
    })
    const keys = (this.#keys = new VoteKeys(context))
    const rpc = (this.rpc = new PeerRpc({
      ...context,
      signal,
      card: () => this.#card(),
      answer: (from, request) => this.#answer(from, request),
      heard: (from, card) => this.#hear(from, card),
    }))
    this.bootstrap = new Bootstrap({ context, state, rpc, keys, followed: () => this.reconciler })
  }

  /** Whether this node has a log or is founding one. */
  get isInUse(): boolean {
    return this.bootstrap.adopted !== undefined || this.#founders > 0
  }

  /** Whether this node has a log, or has heard of one. */
  get hasLog(): boolean {
    return this.#progress !== undefined || [...this.rpc.cards.values()].some(({ log }) => log)
  }

  /** Whether the log is open, and applied as far as this node can tell that it goes. */
  get isCurrent(): boolean {
    const { reconciler, state, rpc } = this
    return (
      reconciler !== undefined && this.#isOpen && isCurrent(reconciler.progress, state, rpc.cards)
    )
  }

  get decidedState(): DecidedState {
    return (this.reconciler?.progress ?? this.#progress)?.decidedState ?? INITIAL_STATE
  }

  /** The full nodes that this node needs a link to. */
  get partners(): readonly NodeId[] {
    return partnersOf({
      log: this.bootstrap.adopted?.log,
      deciders: this.reconciler?.deciders ?? [],
      full: fullNodesIn(this.state),
      cards: this.rpc.cards,
    })
  }

  /** Loads the saved state. Call it before the node listens, so decisions apply from the start. */
  async load(): Promise<void> {
    this.#progress = await openProgress(this.context)
    await this.bootstrap.load()
    await this.proposalStore.load()
  }

  async start(): Promise<void> {
    this.rpc.start()
    await this.#reconcile()
    this.#running = this.loop.run(() => this.#reconcile())
  }

  /** Returns the open log, founding it if there is none. Rejects with `ERR_NODE_NOT_READY`. */
  async ensureLog(options: AbortOptions): Promise<Reconciler> {
    const { clock, fabric } = this.context
    const patientUntil = clock.now() + FOUNDING_MS / 2
    let obstacle: Error | undefined
    const isFounded = async (): Promise<boolean> => {
      if (this.bootstrap.adopted) return true
      const awaited = clock.now() < patientUntil ? fabric.peers.map(({ peer }) => peer) : []
      obstacle = await this.bootstrap.found(awaited)
      return obstacle === undefined
    }
    this.#founders++
    try {
      const isThere = await this.loop.until(isFounded, { ...options, withinMs: FOUNDING_MS })
      if (!isThere && obstacle) throw obstacle
    } finally {
      this.#founders--
    }
    this.loop.wake()
    await this.loop.until(() => this.#isOpen || this.failure !== undefined, options)
    const { reconciler } = this
    if (!reconciler) throw new NotReadyError(`the log of decisions is not open: ${this.failure}`)
    // The others open a new log a moment later, and would miss requests sent before that.
    const isFull = (): boolean => {
      const { deciders, voters } = reconciler
      return fabric.peers.every(({ peer }) => !deciders.includes(peer) || voters.includes(peer))
    }
    const withinMs = this.#openedAt + SEATING_MS - clock.now()
    await this.loop.until(isFull, { ...options, withinMs })
    return reconciler
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#ended.abort(new NotReadyError('the node stops'))
    await this.#running
    await this.rpc.settled()
    await this.reconciler?.[Symbol.asyncDispose]()
    await this.#keys[Symbol.asyncDispose]()
  }

  get #isOpen(): boolean {
    return this.reconciler?.signedGenesis === this.bootstrap.adopted?.signedGenesis
  }

  async #reconcile(): Promise<void> {
    const { clock, logger, membership } = this.context
    try {
      if (membership.state === undefined) throw new NotMemberError()
      if (clock.now() < this.#reopenAt) return
      await this.#open()
      await this.reconciler?.reconcile()
      this.failure = undefined
    } catch (error) {
      const failure = explainError(error)
      if (failure.message !== this.failure?.message)
        logger.log('error', 'decisions are held up', { error })
      this.failure = failure
    }
    this.rpc.poll(this.#polled)
  }

  /**
   * The nodes whose cards are fetched regularly, if they are connected. A member needs those of all
   * full nodes, which may propose or join. On any other node, that would keep idle links open.
   */
  get #polled(): readonly NodeId[] {
    const { mesh, membership } = this.context
    const isMember = this.reconciler?.deciders.includes(membership.node) === true
    return isMember || mesh?.isPartial() !== true ? fullNodesIn(this.state) : this.partners
  }

  async #open(): Promise<void> {
    const {
      context,
      reconciler: former,
      bootstrap: { adopted },
    } = this
    if (adopted === undefined || (this.#isOpen && !former?.failure)) return
    const { signedGenesis, log } = adopted
    const { generation, decidedState } = genesisDataOf(signedGenesis.genesis)
    this.reconciler = undefined
    this.#progress = former?.progress ?? this.#progress
    await former?.[Symbol.asyncDispose]()
    let reconciler: Reconciler | undefined
    try {
      if (former?.failure && former.signedGenesis === signedGenesis) throw former.failure
      if (this.#progress?.log !== log) {
        const before = this.#progress ?? { isBound: false, decided: [] }
        this.#progress = await saveProgress(context, { ...before, log, height: 0, decidedState })
      }
      const key = await this.#keys.open(generation)
      reconciler = new Reconciler(this, { signedGenesis, key, progress: this.#progress })
      await reconciler.start()
      this.reconciler = reconciler
      this.#openedAt = context.clock.now()
      this.rpc.invalidateCards()
    } catch (error) {
      this.#reopenAt = context.clock.now() + (this.#reopenAt === -Infinity ? 0 : REOPEN_MS)
      await reconciler?.[Symbol.asyncDispose]()
      await this.#keys.close(generation)
      if (codeOf(error) === 'ERR_CONSENSUS_FOLDER') await this.#keys.disown(generation)
      throw error
    }
  }

  #card(): Card {
    const items = [...this.proposalStore.items]
    const said = (word: boolean): string[] =>
      items.filter(([, { isApproved }]) => isApproved === word).map(([id]) => id)
    const reconciler = this.#isOpen ? this.reconciler : undefined
    return {
      log: this.bootstrap.adopted?.log,
      height: reconciler?.progress.height ?? 0,
      seat: reconciler?.seat,
      approved: said(true),
      rejected: said(false),
    }
  }

  async #answer(from: NodeId, request: LobbyRequest): Promise<Uint8Array | undefined> {
    const as = <Value>(codec: Codec<Value>, value: Value | undefined): Uint8Array | undefined =>
      value === undefined ? undefined : encode(codec, value)
    switch (request.type) {
      case 'charter':
        return as(SIGNED_GENESIS, this.bootstrap.adopted?.signedGenesis)
      case 'proposal':
        return as(PROPOSAL, this.proposalStore.items.get(request.id)?.proposal)
      case 'seat':
        return as(SEAT, await this.bootstrap.seat(request.generation))
      case 'pledge':
        return as(SIGNED_GENESIS, await this.bootstrap.pledge(request.genesis, from))
    }
  }

  async #hear(from: NodeId, card: Card): Promise<void> {
    const { bootstrap } = this
    if (card.log === undefined) {
      // That this node has no log may be the missing fact for accepting another node's log.
      const holder = [...this.rpc.cards].find(([, { log }]) => log !== undefined)
      if (holder && !bootstrap.adopted) await bootstrap.learn(holder[0])
    } else if (card.log === bootstrap.adopted?.log) await this.reconciler?.hear(from, card)
    else await bootstrap.learn(from)
    this.loop.wake()
  }
}
