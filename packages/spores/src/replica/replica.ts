/**
 * A replica of one group, which wires together the Raft log, the state machine and the server. It
 * runs once: `start`, then `stop`.
 */
import type { AbortOptions, MonotonicMs, NodeId } from '@mycelium/interface'
import {
  createRaftMember,
  type MembershipChange,
  type RaftMember,
  type RaftStatus,
} from '@mycelium/raft'
import { successorOf } from '@mycelium/raft/core'
import { EXTENDED_SNAPSHOT_BYTES_MAX } from '../core/state/extensions-snapshot.ts'
import { type GroupStatus, LeaderMembership, nodeOf } from '../core/membership/leader-membership.ts'
import type { CommandResult, MembersView } from '../core/protocol/model.ts'
import { PrimaryState } from '../core/state/primary-state.ts'
import { DiskStall } from '../core/witness/disk-stall.ts'
import { isWitness, machinesOf } from '../core/witness/witness-names.ts'
import type { GroupName } from '../group/group.ts'
import { createLeaderFeatures, type LeaderFeatures } from './leader-features.ts'
import { PeerProbes } from './peer-probes.ts'
import type { OwnGroup } from '../group/rival-groups.ts'
import { WitnessVoters } from '../witness/witness-voters.ts'
import type { ReplicaDeps, ReplicaInit } from './replica-init.ts'
import { ReplicaServer } from './replica-server.ts'

/** The interval between the leader's checks of who should vote. */
const PLAN_EVERY_MS = 1_000
/**
 * How long a replica's log may store nothing before it reports a hung disk to operators. An SD
 * card's pause of a few seconds need not count.
 */
export const DISK_HUNG_MS = 5_000

/** One node's replica of the shared state: a Raft voter or learner. */
export class Replica implements AsyncDisposable {
  readonly group: GroupName
  readonly raft: RaftMember<CommandResult>
  readonly state: PrimaryState
  readonly server: ReplicaServer
  readonly witnesses: WitnessVoters | undefined
  readonly probes: PeerProbes | undefined
  readonly #deps: ReplicaDeps
  readonly #members: LeaderMembership
  readonly #stall = new DiskStall()
  #voters: readonly NodeId[] = []
  #endSolo: ReplicaDeps['endSolo']
  #isGrowing = false
  #isBehind = false
  #planAt = 0
  readonly #sharesWakeUps: boolean

  constructor(deps: ReplicaDeps, init: ReplicaInit) {
    this.#deps = deps
    this.group = init.group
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
    const parts = { state, policy: deps.policy, members: this.#members, spaces, extensions }
    this.server = new ReplicaServer(deps, this.raft, parts, (now) => this.#tick(now))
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
    this.server.observe(() => this.#members.changed())
    await this.raft.start()
    this.witnesses?.start()
    const { voters } = this.raft.status().membership
    // A sole voter need not wait for an election timeout.
    if (voters.length === 1 && voters[0] === this.raft.id) this.raft.campaign()
    this.server.startTicks(this.#sharesWakeUps)
  }

  /** Stops all activity, because nothing can be made durable any more. */
  #fail(): void {
    this.probes?.stop()
    this.witnesses?.end()
    this.server.fail()
  }

  async stop(): Promise<void> {
    if (this.witnesses !== undefined) await this.witnesses.giveBack()
    this.probes?.stop()
    this.witnesses?.end()
    this.server.stop()
    await this.raft.stop()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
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

  /** The nodes that may become the leader. */
  get voters(): readonly NodeId[] {
    return this.#voters
  }

  /** Captures the state once everything acknowledged before this call is applied here. */
  async capture(options?: AbortOptions): Promise<Iterable<Uint8Array>> {
    await this.raft.readIndex(options)
    return this.state.capture()
  }

  #tick(now: MonotonicMs): void {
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
  }

  /** A leader with a faulty disk hands over: its heartbeats would keep others from leading. */
  #watchDisk(status: RaftStatus, now: number): void {
    this.#stall.tick({ stored: this.#deps.log.storage.lastIndex, due: status.lastIndex }, now)
    const isLeader = status.role === 'leader'
    this.#isBehind = status.isDiskHung === true && !isLeader && status.applied < status.commit
    this.server.setBehind(this.#isBehind)
    if (!isLeader || !this.isFaulty(nodeOf(status.id))) return
    // A pair hands over by the rules of its witness: see `WitnessVoters`.
    const to = successorOf(status, (id) => isWitness(id) || this.isFaulty(nodeOf(id)))
    if (to !== undefined) this.raft.transferLeadership(to)
  }
}

/** Converts a member's Raft status into the form that the cores take. */
function groupStatusOf(status: RaftStatus): GroupStatus {
  const { id, role, leader, term, lastIndex, membership, progress } = status
  return {
    self: id,
    isLeader: role === 'leader',
    term,
    ...(leader !== undefined && { leader }),
    lastIndex,
    membership,
    progress,
  }
}
