/** One node's access to the shared state: always a client, and a replica if it has a directory. */
import { join } from 'node:path'
import { makeFolders } from '@mycelium/disk'
import {
  type AbortOptions,
  type Defaulted,
  KeyValueClosedError,
  type KeyValueState,
  KeyValueUnavailableError,
  type Logger,
  type NodeId,
} from '@mycelium/interface'
import { createUptimeClock, withClockAndRandom, withTimeout } from '@mycelium/interface/system'
import {
  type DiskLog,
  LogBehindError,
  LogCorruptError,
  LogIncompleteError,
  openDiskLog,
  ReadDroppedError,
} from '@mycelium/raft'
import { reasonOf } from './client/failures.ts'
import { GroupClient } from './client/primary-client.ts'
import { createPrimaryLeases, type PrimaryLeases } from './client/primary-leases.ts'
import { NOTHING } from './client/watch-poller.ts'
import {
  ATTACH_EVERY_MS,
  CALL_TIMEOUT_MS,
  MESSAGE_BYTES_MAX,
  SEARCH_EVERY_MS,
  SEARCH_TIMEOUT_MS,
  VOTERS_MAX,
} from './constants.ts'
import { fitAnswers } from './core/fit-answers.ts'
import type { MembersChange, MembersView, PrimaryAnswer, PrimaryRequest } from './core/model.ts'
import type { AskedRequest } from './core/primary-server.ts'
import { NotKeeperError, PrimaryRefusedError } from './errors.ts'
import { findGroup, type GroupName, isLogMissing, putAside, supersedes } from './group.ts'
import { Replica } from './replica.ts'
import { type KeySpace, KeySpaces } from './key-spaces.ts'
import { LeaseLoop } from './lease-loop.ts'
import type { PrimaryDeps, PrimaryInit } from './primary-init.ts'
import { type PrimaryStatus, statusOf } from './primary-status.ts'
import type { Primary, WithKeySpaces } from './primary-types.ts'
import { createSimpleCalls, type SimpleCalls } from './simple-calls.ts'
import { type Marks, openMarks } from './witness/marks.ts'
import { decodeAnswers, decodeRequests, encodeAnswers, encodeRequests } from './wire.ts'

export type { Primary, WithKeySpaces }

/** Creates this node's handle on the shared state. Call `start` before using it. */
export function createPrimary(
  deps: Defaulted<Omit<PrimaryDeps, 'logger'>> & { readonly logger?: Logger },
  init: PrimaryInit = {},
): Primary & SimpleCalls & WithKeySpaces {
  const { logger = { log: (): void => {} } } = deps
  const primary = new NodePrimary(withClockAndRandom({ ...deps, logger }, createUptimeClock), init)
  return Object.assign(primary, createSimpleCalls(primary))
}

class NodePrimary implements Primary {
  readonly #deps: PrimaryDeps
  readonly #init: PrimaryInit
  readonly #client: GroupClient
  readonly #spaces: KeySpaces
  readonly #leases: PrimaryLeases
  /** Connects this node's lease client to its own lease server. */
  readonly #loop: LeaseLoop = new LeaseLoop()
  readonly #startedAt: number
  readonly #stopped = new AbortController()
  #folder: string | undefined
  #replica: Replica | undefined
  #log: DiskLog | undefined
  #marks: (Marks & AsyncDisposable) | undefined
  /** The error that stopped the replica. */
  #failure: Error | undefined
  /** Why the log could not be opened. Opening is retried. */
  #obstacle: Error | undefined
  /** The group whose local log is unreadable. */
  #damaged: GroupName | undefined
  /** True if the open log's files were deleted, or their disk was unmounted. */
  #isLogMissing = false
  /** Serializes joining and leaving groups. */
  #working: Promise<void> = Promise.resolve()
  #cancelTimer = (): void => {}
  #unhandle = (): void => {}

  constructor(deps: PrimaryDeps, init: PrimaryInit) {
    const { clock, random, logger, transports } = deps
    this.#deps = deps
    this.#init = init
    this.#startedAt = clock.now()
    const nodes = (): readonly NodeId[] => this.#nodes()
    this.#folder = init.folder
    this.#client = new GroupClient(
      {
        clock,
        random,
        logger,
        transport: transports.primary,
        nodes,
        voters: () => this.#replica?.voters,
        local: { ask: (requests, { signal }) => this.#ask(requests, signal) },
        usesLocal: () => this.#folder !== undefined,
      },
      init.pollsMax === undefined ? {} : { pollsMax: init.pollsMax },
    )
    this.#spaces = new KeySpaces({
      clock,
      random,
      client: this.#client,
      replica: () => this.#replica,
      askAlone: async (node, request) => (await this.#askPeer(node, [request]))[0],
    })
    this.#leases = createPrimaryLeases({
      clock,
      random,
      transport: transports.leases,
      leaders: this.#client.leaders,
      loop: this.#loop,
    })
  }

  get state(): KeyValueState {
    return this.#client
  }

  get leases(): PrimaryLeases {
    return this.#leases
  }

  keySpace(name: string): KeySpace {
    return this.#spaces.space(name)
  }

  async start({ signal }: AbortOptions = {}): Promise<void> {
    signal?.throwIfAborted()
    const folder = this.#folder
    if (folder !== undefined) await this.#openFolder(folder)
    const { primary } = this.#deps.transports
    const bytesMax = Math.min(primary.messageBytesMax, MESSAGE_BYTES_MAX)
    this.#unhandle = primary.handle(async (from, message, options) => {
      const answers = await this.#serve(from, decodeRequests(message), options.signal)
      return encodeAnswers(fitAnswers(answers, bytesMax))
    })
    if (folder !== undefined) this.#reconcile(folder)
  }

  async ready(options: AbortOptions = {}): Promise<void> {
    await this.#stateAnswers(options)
    await this.#leases.ready(options)
  }

  /** Waits for the first batch of a watch, which arrives once there is a leader. */
  async #stateAnswers(options: AbortOptions): Promise<void> {
    for await (const _ of this.#client.watch(NOTHING, options)) return
    throw new KeyValueClosedError()
  }

  async stop(): Promise<void> {
    this.#stopped.abort(new Error('the shared state of this node has stopped'))
    this.#cancelTimer()
    this.#unhandle()
    await this.#working
    await Promise.all([this.#client.close(), this.#leases.stop()])
    await this.#close()
    await this.#marks?.[Symbol.asyncDispose]()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  // ---- the replica

  setFolder(folder: string | undefined): void {
    if (folder === this.#folder || this.#stopped.signal.aborted) return
    this.#folder = folder
    this.#working = this.#working
      .then(async () => {
        await this.#close()
        if (folder === undefined) return
        await this.#openFolder(folder)
        this.#reconcile(folder)
      })
      .catch((error: Error) => this.#fail(error))
  }

  async #openFolder(folder: string): Promise<void> {
    await makeFolders(folder)
    if (this.#deps.third !== undefined) this.#marks ??= await openMarks(this.#deps, folder)
    await this.#openNewest(folder)
  }

  async #openNewest(folder: string): Promise<void> {
    const group = await findGroup(folder)
    try {
      if (group !== undefined) await this.#open(folder, group)
    } catch (error) {
      const isDamage = error instanceof LogCorruptError || error instanceof LogIncompleteError
      if (!isDamage || !this.#init.replacesDamagedLog) throw error
      this.#damaged = group
      this.#deps.logger.log('error', 'the log of the state is damaged', { error: error.message })
    }
  }

  async #open(folder: string, group: GroupName): Promise<void> {
    const { clock, random, logger, policy, transports } = this.#deps
    const { votersMax, replaceAfterMs, tickMs, electionTicks } = this.#init
    const log = await openDiskLog({ folder: join(folder, group) }).catch((error: Error) => {
      this.#obstacle = error
      throw error
    })
    this.#obstacle = undefined
    this.#log = log
    const { raft, leases, primary: transport } = transports
    const marks = this.#marks
    const third = this.#deps.third && marks && { third: { ...this.#deps.third, marks, transport } }
    const probe = (node: NodeId, settle: (isAble: boolean) => void): void => {
      const asked = this.#askPeer(node, [{ type: 'spaces', isWanted: false }])
      void asked.then((answers) => settle(answers.length > 0))
    }
    const hasDiskFault = (node: NodeId): boolean =>
      (node === raft.self && this.#isLogMissing) || this.#deps.hasDiskFault?.(node) === true
    const { watchMachine, isDrained } = this.#deps
    const more = { probe, hasDiskFault, watchMachine, isDrained, ...third }
    const replica = new Replica(
      { clock, random, logger, raft, leases, loop: this.#loop, policy, log, ...more },
      {
        group,
        votersMax: votersMax ?? VOTERS_MAX,
        replaceAfterMs: replaceAfterMs ?? 60_000,
        tickMs: tickMs ?? 100,
        electionTicks: electionTicks ?? 10,
        state: { spaces: { observer: this.#spaces } },
      },
    )
    replica.raft.observe({ restored: () => this.#spaces.restored() })
    replica.raft.failed.addEventListener('abort', () => {
      const error = replica.raft.failed.reason as Error
      this.#fail(error)
      this.#working = this.#working
        .then(async () => {
          await this.#close()
          if (error instanceof LogBehindError) await this.#beginAnew(folder, group)
        })
        .catch((next: Error) => this.#fail(next))
    })
    await replica.start()
    this.#replica = replica
    logger.log('info', 'started the replica of the shared state', {
      group,
      raftId: replica.raft.id,
    })
  }

  /** Marks the replica as failed. From now on the node is only a client. */
  #fail(error: Error): void {
    const { logger } = this.#deps
    this.#failure = error
    logger.log('error', 'the replica of the shared state has failed', { error: String(error) })
    this.#cancelTimer()
  }

  /** Replaces the log. The new one has a new Raft id, which has no votes or entries to forget. */
  async #beginAnew(folder: string, group: GroupName): Promise<void> {
    await this.#putAside(folder, group, 'it is older than what this node has acknowledged')
    this.#failure = undefined
    if (this.#isOver) return
    await this.#openNewest(folder)
    this.#reconcile(folder)
  }

  async #putAside(folder: string, group: GroupName, why: string): Promise<void> {
    const aside = await putAside(this.#deps, { folder, group })
    this.#deps.logger.log('warn', 'the log of the state was moved aside', { why, aside })
  }

  async #close(): Promise<void> {
    const [replica, log] = [this.#replica, this.#log]
    this.#replica = undefined
    this.#log = undefined
    await replica?.stop()
    await log?.[Symbol.asyncDispose]()
  }

  /** True if the node has stopped or failed, and so no longer searches for a group. */
  get #isOver(): boolean {
    return this.#stopped.signal.aborted || this.#failure !== undefined
  }

  /** Repeatedly searches for a group, or offers this replica to its own group. */
  #reconcile(folder: string): void {
    if (this.#isOver || folder !== this.#folder) return
    const step = this.#working.then(() => this.#step(folder))
    this.#working = step.catch((error: unknown) => {
      const { logger } = this.#deps
      if (!this.#stopped.signal.aborted)
        logger.log('warn', 'cannot join the replicas', { error: String(error) })
    })
    void this.#working.then(() => {
      if (this.#isOver) return
      const { clock } = this.#deps
      // Retry slowly if the log cannot be opened, so that a full disk is not refilled four times a
      // second.
      const isSearching = this.#damaged !== undefined || !(this.#replica ?? this.#obstacle)
      const everyMs = isSearching ? SEARCH_EVERY_MS : ATTACH_EVERY_MS
      this.#cancelTimer = clock.schedule(clock.now() + everyMs, () => this.#reconcile(folder))
    })
  }

  async #step(folder: string): Promise<void> {
    const { group, leader } = (await this.#viewOfPeer()) ?? {}
    if (this.#damaged !== undefined) {
      // Until others continue without it, the damaged log may be all that is left of the state.
      if (leader === undefined || leader === this.#deps.transports.primary.self) return
      if (group === undefined || supersedes(this.#damaged, group)) return
      await this.#putAside(folder, this.#damaged, 'it is damaged')
      this.#damaged = undefined
    }
    const own = this.#replica?.group
    this.#isLogMissing = own !== undefined && (await isLogMissing(folder, own))
    if (group !== undefined && (own === undefined || supersedes(group, own))) {
      if (own !== undefined) {
        this.#deps.logger.log('warn', 'leaving a group that a restore has replaced', { own, group })
      }
      await this.#close()
      await this.#open(folder, group)
    }
    if (this.#replica !== undefined) await this.#attach(this.#replica)
  }

  /** Asks one random peer for its view of the group. */
  async #viewOfPeer(): Promise<MembersView | undefined> {
    const peers = this.#deps.transports.primary.peers()
    const peer = peers[this.#deps.random.below(Math.max(1, peers.length))]
    if (peer === undefined) return undefined
    const [answer] = await this.#askPeer(peer, [{ type: 'members' }])
    return answer?.type === 'members' ? answer.view : undefined
  }

  async #askPeer(
    peer: NodeId,
    requests: readonly PrimaryRequest[],
  ): Promise<readonly PrimaryAnswer[]> {
    const { primary } = this.#deps.transports
    try {
      return await this.#within(SEARCH_TIMEOUT_MS, async (signal) =>
        peer === primary.self
          ? await this.#ask(requests, signal)
          : decodeAnswers(await primary.request(peer, encodeRequests(requests), { signal })),
      )
    } catch {
      return [] // the next attempt picks a peer again
    }
  }

  async #within<T>(ms: number, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const { clock } = this.#deps
    const createError = (message: string): Error => new KeyValueUnavailableError(message)
    return await withTimeout({ clock, ms, signal: this.#stopped.signal, createError }, work)
  }

  async #attach(replica: Replica): Promise<void> {
    const { clock } = this.#deps
    const candidate = {
      raftId: replica.raft.id,
      maySteer: this.#init.maySteer ?? true,
      uptimeMs: Math.floor(clock.now() - this.#startedAt),
    }
    await this.#within(SEARCH_TIMEOUT_MS, (signal) =>
      this.#client.ask({ type: 'attach', candidate }, { signal }),
    )
  }

  // ---- requests

  /** Returns the connected nodes, with the known leader first. */
  #nodes(): readonly NodeId[] {
    const { primary } = this.#deps.transports
    const leader = this.#replica?.leader
    const peers = primary.peers()
    const own = this.#replica === undefined ? [] : [primary.self]
    if (leader === undefined) return [...own, ...peers]
    return [leader, ...[...own, ...peers].filter((node) => node !== leader)]
  }

  async #ask(
    requests: readonly PrimaryRequest[],
    signal: AbortSignal,
  ): Promise<readonly PrimaryAnswer[]> {
    const asked = requests.map((request) => ({ request }))
    return await this.#serve(this.#deps.transports.primary.self, asked, signal)
  }

  async #serve(
    from: NodeId,
    requests: readonly AskedRequest[],
    signal: AbortSignal,
  ): Promise<readonly PrimaryAnswer[]> {
    const replica = this.#failure === undefined ? this.#replica : undefined
    if (replica !== undefined) return await replica.serve(from, requests, signal)
    return requests.map(() => ({ type: 'failed', why: { code: 'not-leader' } }))
  }

  status(): PrimaryStatus {
    const replica = this.#replica
    if (this.#folder === undefined) {
      return {
        phase: 'client',
        isLeader: false,
        message: 'a client of the replicas on other nodes',
      }
    }
    const error = this.#failure ?? this.#obstacle
    if (error !== undefined) {
      return { phase: 'failed', isLeader: false, error, message: error.message }
    }
    if (replica === undefined) {
      return { phase: 'searching', isLeader: false, message: 'no group is known yet' }
    }
    return { ...statusOf(replica), ...(this.#isLogMissing && { logFault: 'missing' }) }
  }

  async checkPlace(): Promise<void> {
    await this.#replica?.witnesses?.check()
  }

  async members(options?: AbortOptions): Promise<MembersView> {
    const answer = await this.#client.ask({ type: 'members' }, options)
    if (answer.type === 'members') return answer.view
    throw new PrimaryRefusedError(reasonOf(answer))
  }

  async changeMembers(change: MembersChange, options?: AbortOptions): Promise<void> {
    const answer = await this.#client.ask({ type: 'change-members', change }, options)
    if (answer.type !== 'done') throw new PrimaryRefusedError(reasonOf(answer))
  }

  async capture(): Promise<Iterable<Uint8Array>> {
    const replica = this.#replica
    if (replica === undefined) throw new NotKeeperError()
    try {
      return await this.#within(CALL_TIMEOUT_MS, (signal) => replica.capture({ signal }))
    } catch (error) {
      if (!(error instanceof ReadDroppedError)) throw error
      throw new KeyValueUnavailableError('no majority confirms it', { cause: error })
    }
  }
}
