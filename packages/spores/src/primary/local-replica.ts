/**
 * This node's replica over time: it opens the newest group of its directory, joins or leaves
 * groups, replaces an untrustworthy log, and serves requests.
 */
import { join } from 'node:path'
import { makeFolders } from '@mycelium/disk'
import { KeyValueUnavailableError, type NodeId } from '@mycelium/interface'
import { withTimeout } from '@mycelium/interface/system'
import {
  type DiskLog,
  LogBehindError,
  LogCorruptError,
  LogIncompleteError,
  openDiskLog,
  ReadDroppedError,
} from '@mycelium/raft'
import { askExtensions } from '../client/extensions-opener.ts'
import type { GroupClient } from '../client/primary-client.ts'
import { CALL_TIMEOUT_MS, MESSAGE_BYTES_MAX, SEARCH_EVERY_MS } from '../constants.ts'
import { fitResponses } from '../core/protocol/fit-responses.ts'
import type { MembersView, PrimaryAnswer, PrimaryRequest } from '../core/protocol/model.ts'
import type { AskedRequest } from '../core/server/primary-server.ts'
import { createReplica } from './create-replica.ts'
import { NotKeeperError } from '../errors.ts'
import { hasRoom, isDiskFull } from './full-disk.ts'
import {
  areRivals,
  findGroup,
  type GroupName,
  isLogMissing,
  putAside,
  retireGeneration,
  supersedes,
} from '../group/group.ts'
import type { KeySpaces } from './key-spaces.ts'
import { LeaderProbe } from './leader-probe.ts'
import type { LeaseLoop } from '../leases/lease-loopback.ts'
import type { ListDeps, PrimaryDeps, PrimaryInit } from './primary-init.ts'
import { type PrimaryStatus, statusOf } from './primary-status.ts'
import type { Replica } from '../replica/replica.ts'
import type { ReplicaDeps } from '../replica/replica-init.ts'
import { judgeMeeting, RivalGroups } from '../group/rival-groups.ts'
import { decodeAnswers, decodeRequests, encodeAnswers, encodeRequests } from '../wire.ts'
import { type Marks, openMarks } from '../witness/marks.ts'
import { NOT_LEADER } from '../core/protocol/outcomes.ts'

/** The interval at which a replica repeats its offer to the leader. */
const ATTACH_EVERY_MS = 5_000
/** The timeout of one request of that search. */
const SEARCH_TIMEOUT_MS = 5_000

/** The other parts of the node. */
export interface NodeParts {
  readonly client: GroupClient
  readonly spaces: KeySpaces
  readonly loop: LeaseLoop
  /** Aborts when the node stops. */
  readonly stopped: AbortSignal
}

export class LocalReplica {
  readonly #deps: PrimaryDeps & ListDeps
  readonly #parts: NodeParts
  readonly #init: PrimaryInit
  readonly #rivals: RivalGroups
  readonly #leaderProbe: LeaderProbe
  readonly #startedAt: number
  #folder: string | undefined
  /** The newest group in the directory, even if its log cannot be opened. */
  #group: GroupName | undefined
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

  constructor(deps: PrimaryDeps & ListDeps, parts: NodeParts, init: PrimaryInit) {
    this.#deps = deps
    this.#parts = parts
    this.#init = init
    this.#startedAt = deps.clock.now()
    this.#folder = init.folder
    const { self } = deps.transports.primary
    const ask = this.askPeer.bind(this)
    this.#leaderProbe = new LeaderProbe({ self, policy: deps.policy, ask })
    this.#rivals = new RivalGroups({
      logger: deps.logger,
      isRival: (group) => this.isRival(group),
      own: () => this.#replica?.ownGroup,
      viewOf: async (peer) => {
        const [answer] = await this.askPeer(peer, [{ type: 'members' }])
        return answer?.type === 'members' ? answer.view : undefined
      },
      found: (view) => this.#queue(() => this.#meet(view)),
    })
  }

  /** Absent while the node is only a client. */
  get folder(): string | undefined {
    return this.#folder
  }

  get replica(): Replica | undefined {
    return this.#replica
  }

  isRival(group: GroupName): boolean {
    return areRivals(group, this.#group)
  }

  async start(): Promise<void> {
    const folder = this.#folder
    if (folder !== undefined) await this.#openFolder(folder)
    const { primary } = this.#deps.transports
    const bytesMax = Math.min(primary.messageBytesMax, MESSAGE_BYTES_MAX)
    this.#unhandle = primary.handle(async (from, message, options) => {
      const answers = await this.#servePeer(from, decodeRequests(message), options.signal)
      return encodeAnswers(fitResponses(answers, bytesMax))
    })
    this.#rivals.follow(primary, this.#parts.stopped)
    if (folder !== undefined) this.#reconcile(folder)
  }

  /** Ends the search for groups and the serving of peers. Call it after `stopped` has aborted. */
  async halt(): Promise<void> {
    this.#cancelTimer()
    this.#unhandle()
    await this.#working
  }

  /** Closes the files. Call it after `halt`. */
  async close(): Promise<void> {
    await this.#close()
    await this.#marks?.[Symbol.asyncDispose]()
  }

  setFolder(folder: string | undefined): void {
    if (folder === this.#folder || this.#parts.stopped.aborted) return
    this.#folder = folder
    this.#queue(async () => {
      await this.#close()
      this.#group = undefined
      if (folder === undefined) return
      await this.#openFolder(folder)
      this.#reconcile(folder)
    })
  }

  /** Closes the replica, runs `work` on its directory, and opens the newest group there. */
  async whileClosed<T>(work: (folder: string) => Promise<T>): Promise<T> {
    let result: Promise<T> | undefined
    this.#queue(async () => {
      const folder = this.#folder
      if (folder === undefined || this.#isOver) return
      await this.#close()
      await Promise.allSettled([(result = work(folder))])
      await this.#openNewest(folder)
    })
    await this.#working
    if (this.#failure !== undefined) throw this.#failure
    return await (result ?? Promise.reject(new NotKeeperError()))
  }

  /** Runs `work` after all earlier work. If it rejects, the replica has failed. */
  #queue(work: () => Promise<void>): void {
    this.#working = this.#working.then(work).catch((error: Error) => this.#fail(error))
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
    const { logger, transports } = this.#deps
    this.#group = group
    const logFolder = join(folder, group)
    const log = await openDiskLog({ folder: logFolder }).catch((error: Error) => {
      this.#obstacle = error
      throw error
    })
    this.#obstacle = undefined
    this.#log = log
    const probe = (node: NodeId, settle: (isAble: boolean) => void): void => {
      const asked = this.askPeer(node, [{ type: 'spaces', isWanted: false }])
      void asked.then((answers) => settle(answers.length > 0))
    }
    const probeExtensions: ReplicaDeps['probeExtensions'] = (node, settle) => {
      const asked = askExtensions(async (one) => (await this.#send(node, [one]))[0], false)
      void asked.then((answer) => settle(typeof answer === 'string' ? answer : 'able'))
    }
    const probes = { probe, probeExtensions }
    const hasDiskFault = (node: NodeId): boolean =>
      (node === transports.raft.self && this.#isLogMissing) ||
      this.#deps.hasDiskFault?.(node) === true
    const replica = await createReplica(
      { ...this.#deps, log, loop: this.#parts.loop, marks: this.#marks, ...probes, hasDiskFault },
      { ...this.#init, group, logFolder, state: { spaces: { observer: this.#parts.spaces } } },
    )
    replica.raft.observe({ restored: () => this.#parts.spaces.restored() })
    replica.raft.failed.addEventListener('abort', () => {
      const error = replica.raft.failed.reason as Error
      this.#fail(error)
      this.#queue(async () => {
        await this.#close()
        if (error instanceof LogBehindError) await this.#replaceLog(folder, group)
      })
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
    if (this.#init.resumesWithRoom && isDiskFull(error)) this.#resumeLater()
  }

  /** Opens the log again once the disk has room, as a restart of the process would. */
  #resumeLater(): void {
    const [{ clock }, { stopped }, folder] = [this.#deps, this.#parts, this.#folder]
    if (stopped.aborted || folder === undefined) return
    const resume = async (): Promise<void> => {
      if (!(await hasRoom(folder))) return this.#resumeLater()
      if (stopped.aborted || folder !== this.#folder) return
      await this.#close()
      this.#failure = undefined
      await this.#openFolder(folder)
      this.#reconcile(folder)
    }
    this.#cancelTimer = clock.schedule(clock.now() + ATTACH_EVERY_MS, () => this.#queue(resume))
  }

  /** Replaces the log. The new one has a new Raft id, which has no votes or entries to forget. */
  async #replaceLog(folder: string, group: GroupName): Promise<void> {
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
    return this.#parts.stopped.aborted || this.#failure !== undefined
  }

  /** Repeatedly searches for a group, or offers this replica to its own group. */
  #reconcile(folder: string): void {
    if (this.#isOver || folder !== this.#folder) return
    const step = this.#working.then(() => this.#step(folder))
    this.#working = step.catch((error: unknown) => {
      const { logger } = this.#deps
      if (!this.#parts.stopped.aborted)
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
    const view = await this.#rivals.askAny(this.#deps.transports.primary.peers(), this.#deps.random)
    if (this.#damaged !== undefined) {
      // Until others continue without it, the damaged log may be all that is left of the state.
      if (view?.leader === undefined || view.leader === this.#deps.transports.primary.self) return
      if (view.group !== this.#damaged && !supersedes(view.group, this.#damaged)) return
      await this.#putAside(folder, this.#damaged, 'it is damaged')
      this.#damaged = undefined
    }
    const own = this.#replica?.group
    this.#isLogMissing = own !== undefined && (await isLogMissing(folder, own))
    if (view !== undefined) await this.#meet(view)
    const replica = this.#replica
    if (replica === undefined) return
    await this.#attach(replica)
    await this.#leaderProbe.check(replica.server.leader, replica.raft.state.term)
  }

  /** Joins a peer's group if this node has none, or if its own has to give way. */
  async #meet(view: MembersView): Promise<void> {
    const [folder, own, { group }] = [this.#folder, this.#replica?.ownGroup, view]
    if (folder === undefined || this.#isOver) return
    const meeting = own && judgeMeeting(own, view)
    if (own ? meeting === 'stay' || meeting === 'conflict' : areRivals(group, this.#group)) return
    await this.#close()
    const fields = { own: own?.group, group }
    const { logger } = this.#deps
    if (meeting === 'follow')
      logger.log('warn', 'leaving a group that a restore has replaced', fields)
    if (own && meeting === 'yield') {
      const kept = await retireGeneration(this.#deps, { folder, group: own.group })
      logger.log('warn', 'leaving a group of one voter for a larger one', { ...fields, kept })
      this.#group = group
      this.#parts.client.forgetGroup()
    }
    await this.#open(folder, group)
  }

  /** Resolves to no answers if the node does not respond. */
  async askPeer(
    peer: NodeId,
    requests: readonly PrimaryRequest[],
  ): Promise<readonly PrimaryAnswer[]> {
    try {
      return await this.#send(peer, requests)
    } catch {
      return [] // the next attempt picks a peer again
    }
  }

  #send(peer: NodeId, requests: readonly PrimaryRequest[]): Promise<readonly PrimaryAnswer[]> {
    const { primary } = this.#deps.transports
    return this.#within(SEARCH_TIMEOUT_MS, async (signal) =>
      peer === primary.self
        ? await this.ask(requests, signal)
        : decodeAnswers(await primary.request(peer, encodeRequests(requests), { signal })),
    )
  }

  async #within<T>(ms: number, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const { clock } = this.#deps
    const createError = (message: string): Error => new KeyValueUnavailableError(message)
    return await withTimeout({ clock, ms, signal: this.#parts.stopped, createError }, work)
  }

  async #attach(replica: Replica): Promise<void> {
    const { clock } = this.#deps
    const candidate = {
      raftId: replica.raft.id,
      maySteer: this.#init.maySteer ?? true,
      uptimeMs: Math.floor(clock.now() - this.#startedAt),
    }
    await this.#within(SEARCH_TIMEOUT_MS, (signal) =>
      this.#parts.client.ask({ type: 'attach', candidate }, { signal }),
    )
  }

  // ---- requests

  /** Serves this node's own requests. */
  async ask(
    requests: readonly PrimaryRequest[],
    signal: AbortSignal,
  ): Promise<readonly PrimaryAnswer[]> {
    const asked = requests.map((request) => ({ request }))
    return await this.serve(this.#deps.transports.primary.self, asked, signal)
  }

  async #servePeer(
    from: NodeId,
    requests: readonly AskedRequest[],
    signal: AbortSignal,
  ): Promise<readonly PrimaryAnswer[]> {
    const isDoubtful =
      this.#rivals.isInDoubt(from, this.#replica?.isSolo === true) &&
      requests.some(({ request }) => request.type !== 'members')
    if (isDoubtful) await this.#rivals.ask(from)
    if (isDoubtful && this.#rivals.has(from)) return requests.map(() => NOT_LEADER)
    return await this.serve(from, requests, signal)
  }

  /** Serves the requests of an authenticated node that belongs to no rival group. */
  async serve(
    from: NodeId,
    requests: readonly AskedRequest[],
    signal: AbortSignal,
  ): Promise<readonly PrimaryAnswer[]> {
    const replica = this.#failure === undefined ? this.#replica : undefined
    if (replica !== undefined) return await replica.server.serve(from, requests, signal)
    return requests.map(() => NOT_LEADER)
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
    return {
      ...statusOf(replica, {
        rivals: this.#rivals.list(),
        peers: this.#deps.transports.raft.peers().filter((peer) => !this.#deps.hasFailed?.(peer)),
        warning: this.#leaderProbe.warningOf(replica.server.leader),
      }),
      ...(this.#isLogMissing && { logFault: 'missing' }),
    }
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
