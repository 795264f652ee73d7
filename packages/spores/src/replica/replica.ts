/**
 * A replica of one group, which wires together the Raft log, the state machine and the server. It
 * runs once: `start`, then `stop`.
 */
import type {
  AbortOptions,
  Clock,
  Logger,
  MessageTransport,
  NodeId,
  Random,
} from '@mycelium/interface'
import {
  createRaftMember,
  type MemberLog,
  type MembershipChange,
  type RaftMember,
  type RaftStatus,
  type SnapshotInit,
} from '@mycelium/raft'
import { successorOf } from '@mycelium/raft/core'
import type { LeaseTransport, LocalServer } from '../client/ports.ts'
import { WakeTimer } from '../client/wake-timer.ts'
import { DISK_HUNG_MS, EARLY_TICK_MS, PLAN_EVERY_MS } from '../constants.ts'
import { EXTENDED_SNAPSHOT_BYTES_MAX } from '../core/state/extensions-snapshot.ts'
import { type GroupStatus, LeaderMembership, nodeOf } from '../core/membership/leader-membership.ts'
import type {
  Command,
  CommandResult,
  MembersView,
  PrimaryAnswer,
  PrimaryRequest,
} from '../core/protocol/model.ts'
import type { Listing } from '../core/membership/plan-removals.ts'
import {
  type AskedRequest,
  PrimaryServer,
  type WritePolicy,
} from '../core/server/primary-server.ts'
import { PrimaryState, type PrimaryStateInit } from '../core/state/primary-state.ts'
import { Stall } from '../core/witness/disk-stall.ts'
import { isWitness, machinesOf } from '../core/witness/witness-names.ts'
import { NotKeeperError } from '../errors.ts'
import type { GroupName } from '../group/group.ts'
import { groupStatusOf } from './group-status.ts'
import {
  createLeaderFeatures,
  type FeatureProbes,
  type FeaturesInit,
  type LeaderFeatures,
} from './leader-features.ts'
import type { LeaseLoop } from '../leases/lease-loopback.ts'
import { LeaseSwitch } from '../leases/lease-switch.ts'
import { PeerProbes, type WatchMachine } from './peer-probes.ts'
import type { OwnGroup } from '../group/rival-groups.ts'
import type { ThirdDeps } from '../witness/witness-types.ts'
import { WitnessVoters, type WitnessVotersDeps } from '../witness/witness-voters.ts'
import { encodeCommand } from '../wire.ts'

export interface ReplicaDeps extends FeatureProbes {
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  /** The transport of the `raft` protocol, which only the replica uses. */
  readonly raft: MessageTransport
  /** The transport of the `primary-leases` protocol. */
  readonly leases: LeaseTransport
  /** The loopback to this node's lease client. */
  readonly loop: LeaseLoop
  readonly policy: WritePolicy
  readonly log: MemberLog
  /** If absent, the replica never acts for a witness. */
  readonly third?: ThirdDeps & Pick<WitnessVotersDeps, 'marks' | 'transport'>
  /** Returns whether a node's disk is faulty, according to a check or the node's own report. */
  readonly hasDiskFault?: (node: NodeId) => boolean
  /** Returns whether a node is about to be switched off. */
  readonly isDrained?: ((node: NodeId) => boolean) | undefined
  readonly siteOf?: ((node: NodeId) => string | undefined) | undefined
  readonly listing?: (() => Listing) | undefined
  /** If absent, only timeouts and ended connections reveal that a machine is down. */
  readonly watchMachine?: WatchMachine | undefined
  /**
   * Given while the group has only ever had one voter. It durably records that this has ended, and
   * is called before a second voter is proposed.
   */
  readonly endSolo?: (() => Promise<void>) | undefined
  /**
   * The same as for the Raft member.
   * @default `setImmediate`
   */
  readonly nextTurn?: (callback: () => void) => void
}

export interface ReplicaInit extends FeaturesInit {
  readonly group: GroupName
  readonly votersMax: number
  readonly votersMin?: number | undefined
  readonly replaceAfterMs: number
  readonly tickMs: number
  readonly sharesWakeUps?: boolean
  readonly electionTicks: number
  /** The state's limits, which must be equal on all replicas. */
  readonly state?: PrimaryStateInit
  readonly snapshots?: SnapshotInit
}

/** One node's replica of the shared state: a Raft voter or learner. */
export class Replica implements LocalServer, AsyncDisposable {
  readonly group: GroupName
  readonly raft: RaftMember<CommandResult>
  readonly state: PrimaryState
  readonly witnesses: WitnessVoters | undefined
  readonly probes: PeerProbes | undefined
  readonly #deps: ReplicaDeps
  readonly #members: LeaderMembership
  readonly #server: PrimaryServer
  readonly #switch: LeaseSwitch
  readonly #waiting = new Map<number, PromiseWithResolvers<readonly PrimaryAnswer[]>>()
  readonly #ends: (() => void)[] = []
  readonly #stall = new Stall()
  #voters: readonly NodeId[] = []
  #endSolo: ReplicaDeps['endSolo']
  #isGrowing = false
  #isBehind = false
  #lastKey = 0
  #isFlushDue = false
  #planAt = 0
  readonly #timer: WakeTimer
  #tickedAt = -Infinity
  readonly #sharesWakeUps: boolean
  #isStopped = false

  constructor(deps: ReplicaDeps, init: ReplicaInit) {
    const { clock, logger, policy } = deps
    this.#deps = deps
    this.group = init.group
    this.#timer = new WakeTimer(clock, () => this.#tick())
    this.#sharesWakeUps = init.sharesWakeUps ?? false
    this.#endSolo = deps.endSolo
    this.state = new PrimaryState(init.state)
    this.witnesses = this.#createWitnessVoters(init)
    this.raft = this.#createMember(init)
    this.probes = this.#createProbes(init)
    const { state } = this
    const { spaces, extensions, admits } = createLeaderFeatures(deps, this, {
      ...init,
      replicas: (now) => this.#members.others(now),
    })
    this.#members = this.#createMembership(init, admits)
    this.#server = new PrimaryServer(
      { state, policy, members: this.#members, spaces, extensions },
      {
        propose: (command, bytes, settle) => {
          this.raft.submit(bytes ?? encodeCommand(command), (outcome) => {
            this.#tellWhoWaits(command)
            if (outcome.kind === 'applied' && outcome.result !== undefined) {
              settle({ kind: 'applied', result: outcome.result })
            } else settle({ kind: outcome.kind === 'dropped' ? 'dropped' : 'unknown' })
            this.#flushSoon()
          })
        },
        confirm: (settle) => {
          this.raft.whenReadable((outcome) => settle(outcome === 'readable'))
        },
        answer: (key, answers) => {
          const waiting = this.#waiting.get(key)
          this.#waiting.delete(key)
          waiting?.resolve(answers)
        },
        reply: (to, frame) => this.#switch.reply(to, frame),
        inCharge: (isInCharge) => {
          logger.log(
            'info',
            isInCharge ? 'leads the shared state' : 'no longer leads the shared state',
          )
          this.#switch.inCharge(isInCharge)
        },
      },
    )
    const server = this.#server
    this.#switch = new LeaseSwitch({
      clock,
      logger,
      transport: deps.leases,
      loop: deps.loop,
      server: {
        get leader() {
          return server.leader
        },
        epochFloor: () => this.state.epochFloor,
        leaseFrame: (from, frame, now) => {
          server.leaseFrame(from, frame, now)
          this.#flushSoon() // the request may have set a new earliest deadline
        },
        gone: (node, now) => server.gone(node, now),
      },
    })
  }

  /** Tells a node of the commit at once, because it waits to apply its key space change itself. */
  #tellWhoWaits(command: Command): void {
    if (command.type === 'client' && command.operation.type === 'space')
      this.raft.tellCommit?.(command.node)
  }

  #createMembership(
    { group, votersMax, votersMin, replaceAfterMs }: ReplicaInit,
    admits: LeaderFeatures['admits'],
  ): LeaderMembership {
    const { logger, isDrained, siteOf, listing } = this.#deps
    const { state, witnesses } = this
    const status = (): GroupStatus => groupStatusOf(this.raft.status())
    const isFaulty = (node: NodeId): boolean => this.isFaulty(node)
    const items = (prefix: string): ReturnType<PrimaryState['range']>['items'] =>
      state.range({ prefix }, { limit: Infinity }).items
    return new LeaderMembership(
      { group, state, witnesses, status, admits, isFaulty, isDrained, siteOf, listing, items },
      {
        change: (change, why) => {
          logger.log('info', 'changing the Raft members', { why, changes: change.changes })
          this.#proposeChange(change).catch((error: unknown) => {
            // The next plan may find another way.
            logger.log('debug', 'members not changed', { error: String(error) })
          })
        },
        handOver: (to) => this.raft.transferLeadership(to),
      },
      { votersMax, votersMin, replaceAfterMs },
    )
  }

  async #proposeChange(change: MembershipChange): Promise<void> {
    if (this.#endSolo !== undefined && change.changes.some(({ type }) => type === 'add-voter')) {
      this.#isGrowing = true
      await this.#endSolo()
      this.#endSolo = undefined
    }
    await this.raft.proposeChange(change)
  }

  #createWitnessVoters({ tickMs, electionTicks }: ReplicaInit): WitnessVoters | undefined {
    const { clock, random, logger, log, third } = this.#deps
    if (third === undefined) return undefined
    return new WitnessVoters(
      { ...third, clock, random, logger, storage: log.storage, member: () => this.raft },
      { electionMs: tickMs * electionTicks },
    )
  }

  #createProbes({ tickMs }: ReplicaInit): PeerProbes | undefined {
    const { clock, logger, raft: transport, watchMachine } = this.#deps
    if (watchMachine === undefined) return undefined
    const { raft: member, witnesses } = this
    return new PeerProbes(
      { clock, logger, transport, watchMachine, member, witnesses },
      { heartbeatMs: tickMs },
    )
  }

  #createMember(init: ReplicaInit): RaftMember<CommandResult> {
    const { group, tickMs, electionTicks, sharesWakeUps = false, snapshots, extensions } = init
    const { clock, random, logger, policy, log, raft: transport, nextTurn } = this.#deps
    const mayTakePart = (node: NodeId): boolean => policy.mayKeep?.(node) ?? true
    const more = {
      ...(this.witnesses && { thirdVoter: this.witnesses }),
      ...(nextTurn && { nextTurn }),
    }
    const limits = {
      ...snapshots,
      ...(extensions && { stateBytesMax: EXTENDED_SNAPSHOT_BYTES_MAX }),
    }
    return createRaftMember(
      { clock, random, logger, transport, mayTakePart, log, machine: this.state, ...more },
      { group, tickMs, electionTicks, sharesWakeUps, leaderAppliesUnstable: true, ...limits },
    )
  }

  async start(): Promise<void> {
    this.raft.failed.addEventListener('abort', () => this.#fail())
    this.#ends.push(
      this.raft.observe({
        applied: (entry, result) => {
          this.#server.applied(entry.term, result, this.#deps.clock.now())
          this.#flushSoon()
        },
        restored: () => {
          this.#server.restored()
          this.#flushSoon()
        },
        changed: ({ role, leader, term }) => {
          this.#members.changed()
          const node = leader === undefined ? undefined : nodeOf(leader)
          this.#server.changed({ isLeader: role === 'leader', term, ...(node && { leader: node }) })
        },
      }),
    )
    await this.raft.start()
    this.witnesses?.start()
    const { voters } = this.raft.status().membership
    // A sole voter need not wait for an election timeout.
    if (voters.length === 1 && voters[0] === this.raft.id) this.raft.campaign()
    this.#arm()
    if (!this.#sharesWakeUps) return
    const ended = new AbortController()
    this.#deps.raft.addEventListener('message', this.#tickIfAwake, { signal: ended.signal })
    this.#ends.push(() => ended.abort())
  }

  /** Stops all activity, because nothing can be made durable any more. */
  #fail(): void {
    this.probes?.stop()
    this.witnesses?.end()
    this.#isStopped = true
    this.#timer.stop()
    this.#server.changed({ isLeader: false, term: 0 })
  }

  async stop(): Promise<void> {
    if (this.witnesses !== undefined) await this.witnesses.giveBack()
    this.probes?.stop()
    this.witnesses?.end()
    this.#isStopped = true
    this.#timer.stop()
    for (const end of this.#ends.splice(0).reverse()) end()
    this.#switch.stop()
    for (const { reject } of this.#waiting.values()) reject(new NotKeeperError())
    this.#waiting.clear()
    await this.raft.stop()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  get isInCharge(): boolean {
    return this.#server.isInCharge
  }

  /** True if this replica founded the group, and has never proposed a second voter. */
  get isSolo(): boolean {
    return this.#endSolo !== undefined && !this.#isGrowing
  }

  get ownGroup(): OwnGroup {
    return { group: this.group, isSolo: this.isSolo, raft: this.raft.status() }
  }

  view(): MembersView {
    return this.#members.view()
  }

  /** True if the log has had entries to store for {@link DISK_HUNG_MS} and has stored none. */
  get isDiskHung(): boolean {
    return this.#stall.ms >= DISK_HUNG_MS
  }

  /** True while this replica cannot apply committed entries, because its disk hangs. */
  get isBehind(): boolean {
    return this.#isBehind
  }

  /** Returns whether the disk of this or another node is unreliable. */
  isFaulty(node: NodeId): boolean {
    const { raft, hasDiskFault } = this.#deps
    return (node === raft.self && this.isDiskHung) || hasDiskFault?.(node) === true
  }

  /** True if an operator has removed this node, as far as this replica knows. */
  get isRemoved(): boolean {
    return this.#members.isRemoved(this.#deps.raft.self)
  }

  get leader(): NodeId | undefined {
    return this.#server.leader
  }

  /** The nodes that may become the leader. */
  get voters(): readonly NodeId[] {
    return this.#voters
  }

  /** Captures the state once everything acknowledged before this call is applied here. */
  async capture(options?: AbortOptions): Promise<Iterable<Uint8Array>> {
    await this.raft.readIndex(options)
    return this.state.capture()
  }

  // ---- clients

  ask(
    requests: readonly PrimaryRequest[],
    { signal }: { readonly signal: AbortSignal },
  ): Promise<readonly PrimaryAnswer[]> {
    const asked = requests.map((request) => ({ request }))
    return this.serve(this.#deps.raft.self, asked, signal)
  }

  /** Serves the requests of an authenticated node. */
  async serve(
    from: NodeId,
    requests: readonly AskedRequest[],
    signal: AbortSignal,
  ): Promise<readonly PrimaryAnswer[]> {
    signal.throwIfAborted()
    const key = ++this.#lastKey
    const waiting = Promise.withResolvers<readonly PrimaryAnswer[]>()
    const abort = (): void => {
      this.#server.cancel(key)
      waiting.reject(signal.reason)
    }
    this.#waiting.set(key, waiting)
    signal.addEventListener('abort', abort)
    try {
      this.#server.request(key, from, requests, this.#deps.clock.now())
      return await waiting.promise
    } catch (error) {
      // The policy may have thrown.
      this.#waiting.delete(key)
      this.#server.cancel(key)
      throw error
    } finally {
      signal.removeEventListener('abort', abort)
    }
  }

  // ---- timers

  /** Schedules one flush, so that watches get all changes of a turn at once. */
  #flushSoon(): void {
    if (this.#isFlushDue) return
    this.#isFlushDue = true
    const { nextTurn = setImmediate } = this.#deps
    nextTurn(() => {
      this.#isFlushDue = false
      if (this.#isStopped) return
      this.#server.flush()
      this.#arm()
    })
  }

  /** Sets the timer to the next deadline, unless it already fires by then. */
  #arm(): void {
    if (!this.#isStopped) this.#timer.arm(this.#server.nextDeadline(this.#deps.clock.now()))
  }

  /** Ticks a little early if a message has woken the process, so that the timer need not. */
  readonly #tickIfAwake = (): void => {
    if (!this.#isStopped && this.#deps.clock.now() >= this.#tickedAt + EARLY_TICK_MS) this.#tick()
  }

  #tick(): void {
    const now = (this.#tickedAt = this.#deps.clock.now())
    this.#timer.stop()
    this.#server.tick(now)
    this.witnesses?.tick()
    const own = this.raft.status()
    const status = groupStatusOf(own)
    this.probes?.update(status)
    this.#voters = machinesOf(status.membership.voters).map(nodeOf)
    this.#watchDisk(own, now)
    if (now >= this.#planAt) {
      // Jitter avoids running in step with Raft's quorum check, right after which no member is
      // active.
      this.#planAt = now + PLAN_EVERY_MS - this.#deps.random.below(PLAN_EVERY_MS / 4)
      this.#members.tick(now)
    }
    this.#flushSoon()
  }

  /** A leader with a faulty disk hands over: its heartbeats would keep others from leading. */
  #watchDisk(status: RaftStatus, now: number): void {
    this.#stall.tick({ stored: this.#deps.log.storage.lastIndex, due: status.lastIndex }, now)
    const isLeader = status.role === 'leader'
    this.#isBehind = status.isDiskHung === true && !isLeader && status.applied < status.commit
    this.#server.setBehind(this.#isBehind)
    if (!isLeader || !this.isFaulty(nodeOf(status.id))) return
    // A pair hands over by the rules of its witness: see `WitnessVoters`.
    const to = successorOf(status, (id) => isWitness(id) || this.isFaulty(nodeOf(id)))
    if (to !== undefined) this.raft.transferLeadership(to)
  }
}
