/**
 * A replica wired from the same parts as `Replica`. Only scheduling, disk and network are
 * simulated.
 */
import type { NodeId } from '@mycelium/interface'
import {
  type CapturedSnapshot,
  type DriverPorts,
  type DriverState,
  type Entry,
  type EntryId,
  type LogIndex,
  type LogRecord,
  type Membership,
  type Message,
  type MessageOf,
  type RaftId,
  RawNode,
} from '@mycelium/raft'
import { RaftDriver } from '@mycelium/raft/core'
import type { Coverage, Host } from '@mycelium/simulator'
import { PrimaryState, QUOTA_BYTES } from '../src/core/state/primary-state.ts'
import { LeaderExtensions } from '../src/core/server/leader-extensions.ts'
import {
  type GroupStatus,
  LeaderMembership,
  nodeOf,
} from '../src/core/membership/leader-membership.ts'
import type { CommandResult, PrimaryAnswer } from '../src/core/protocol/model.ts'
import { type AskedRequest, PrimaryServer } from '../src/core/server/primary-server.ts'
import { LeaseLinks } from '../src/leases/lease-links.ts'
import type { OwnGroup } from '../src/group/rival-groups.ts'
import { encodeCommand } from '../src/wire.ts'
import { encodeFrame } from './frames.ts'
import type { Judge } from './judge.ts'
import type { SimLeaseTransport } from './lease-transport.ts'
import type { SimOptions } from './options.ts'
import type { SimLog } from './sim-log.ts'

/** More rounds than this without time passing count as a livelock. */
const ROUNDS_MAX = 1_000
/** The interval of membership planning, which is shorter than in production. */
const PLAN_EVERY_MS = 250
const SNAPSHOT_MS_MAX = 100

export interface SimReplicaDeps {
  readonly host: Host
  readonly group: string
  readonly raftId: RaftId
  readonly log: SimLog
  readonly leases: SimLeaseTransport
  readonly judge: Judge
  readonly coverage: Coverage
  readonly options: SimOptions
  /** Called before a voter is added. */
  readonly endSolo: () => void
}

type Driver = RaftDriver<CommandResult>

/** One run of a replica. `stop` ends it while its process continues. */
export class SimReplica implements DriverPorts<CommandResult> {
  readonly group: string
  readonly raftId: RaftId
  readonly state: PrimaryState
  /** The quota that this replica sets while it leads. */
  readonly quotaBytes: number
  readonly #deps: SimReplicaDeps
  readonly #extensions: LeaderExtensions | undefined
  readonly #members: LeaderMembership
  readonly #server: PrimaryServer
  readonly #leaseLinks: LeaseLinks
  readonly #driver: Driver
  readonly #waiting = new Map<number, (answers: readonly PrimaryAnswer[]) => void>()
  #lastKey = 0
  #isTurnDue = false
  #driverAt = Infinity
  #cancelDriver: () => void = () => {}
  #serverAt = Infinity
  #cancelServer: () => void = () => {}
  #planAt = 0
  #isStopped = false

  constructor(deps: SimReplicaDeps) {
    const { host, group, raftId, log, judge, options } = deps
    const { clock, random } = host
    this.#deps = deps
    this.group = group
    this.raftId = raftId
    const revised = (batch: Parameters<Judge['revised']>[1]): void => judge.revised(group, batch)
    this.state = new PrimaryState({ ...options.state, revised })
    this.quotaBytes = QUOTA_BYTES + (options.hasExtensions ? random.below(3) : 0)
    this.#extensions = options.hasExtensions ? this.#leaderExtensions() : undefined
    this.#members = this.#leaderMembership()
    this.#server = this.#primaryServer()
    this.#leaseLinks = this.#leaseSwitch()
    const { storage } = log
    const { electionTicks, heartbeatTicks, tickMs, snapshotEntries, keptEntries } = options
    const node = new RawNode(
      raftId,
      { random: random.fork('raft') },
      {
        storage,
        electionTicks,
        heartbeatTicks,
        isAsync: true,
        leaderAppliesUnstable: true,
        forwardsProposals: false,
      },
    )
    this.#driver = new RaftDriver(
      { node, storage, machine: this.state, random, ports: this },
      clock.now(),
      { tickMs, snapshotEntries, keptEntries },
    )
    const { voters } = storage.membership
    if (voters.length === 1 && voters[0] === raftId) this.#driver.campaign(clock.now())
    this.#turnSoon()
  }

  /** All nodes have one version, but some probes go unanswered. */
  #leaderExtensions(): LeaderExtensions {
    const { clock, random } = this.#deps.host
    return new LeaderExtensions(
      {
        self: nodeOf(this.raftId),
        state: this.state,
        replicas: (now) => this.#members.others(now),
        peers: () => [],
        probe: (_, settle) => {
          const support = random.below(30) === 0 ? 'silent' : 'able'
          clock.schedule(this.#now + random.below(50), () => settle(support))
        },
        propose: (command, settle) => {
          this.#driver.propose(encodeCommand(command), ({ kind }) => {
            settle(kind === 'forwarded' ? 'unknown' : kind)
          })
          this.#turnSoon()
        },
      },
      { quotaBytes: this.quotaBytes },
    )
  }

  #leaderMembership(): LeaderMembership {
    const { state } = this
    const { group, options, coverage } = this.#deps
    const { votersMax, replaceAfterMs } = options
    const items = (prefix: string): ReturnType<PrimaryState['range']>['items'] =>
      state.range({ prefix }, { limit: Infinity }).items
    return new LeaderMembership(
      { group, state, items, status: () => this.#status() },
      {
        change: (change, why) => {
          coverage.hit(`members: ${why}`)
          if (change.changes.some(({ type }) => type === 'add-voter')) this.#deps.endSolo()
          this.#driver.proposeChange(change, () => {})
          this.#turnSoon()
        },
        handOver: (to) => {
          coverage.hit('members: hand over')
          this.transfer(to)
        },
      },
      { votersMax, replaceAfterMs },
    )
  }

  #primaryServer(): PrimaryServer {
    const policy = { refusal: () => undefined, membersRefusal: () => undefined }
    return new PrimaryServer(
      { state: this.state, policy, members: this.#members, extensions: this.#extensions },
      {
        propose: (command, bytes, settle) => {
          this.#driver.propose(bytes ?? encodeCommand(command), (outcome) => {
            if (outcome.kind === 'applied' && outcome.result !== undefined) {
              settle({ kind: 'applied', result: outcome.result })
            } else settle({ kind: outcome.kind === 'dropped' ? 'dropped' : 'unknown' })
          })
          this.#turnSoon()
        },
        confirm: (settle) => {
          this.#driver.readIndex((outcome) => settle(outcome === 'readable'))
          this.#turnSoon()
        },
        answer: (key, answers) => {
          const tell = this.#waiting.get(key)
          this.#waiting.delete(key)
          tell?.(answers)
        },
        reply: (to, frame) => this.#leaseLinks.reply(to, frame),
        inCharge: (isInCharge) => {
          if (isInCharge) this.#deps.coverage.hit('leader grants leases')
          this.#leaseLinks.inCharge(isInCharge)
        },
      },
    )
  }

  #leaseSwitch(): LeaseLinks {
    const { host, leases } = this.#deps
    const server = this.#server
    return new LeaseLinks({
      clock: host.clock,
      transport: leases,
      server: {
        get leader() {
          return server.leader
        },
        epochFloor: () => this.state.epochFloor,
        leaseFrame: (from, frame, now) => {
          server.leaseFrame(from, frame, now)
          this.#turnSoon()
        },
        gone: (node, now) => server.gone(node, now),
      },
    })
  }

  stop(): void {
    this.#isStopped = true
    this.#cancelDriver()
    this.#cancelServer()
    this.#leaseLinks.stop()
    this.#driver.end()
    this.#waiting.clear()
  }

  get isLeader(): boolean {
    return this.#driver.state.role === 'leader'
  }

  get isInCharge(): boolean {
    return this.#server.isInCharge
  }

  get leader(): NodeId | undefined {
    return this.#server.leader
  }

  get appliedIndex(): LogIndex {
    return this.#driver.applied.index
  }

  get membership(): Membership {
    return this.#driver.membership
  }

  get raft(): OwnGroup['raft'] {
    return this.#driver.status()
  }

  describe(): string {
    const { role, leader, term, commit, applied, lastIndex, membership } = this.#driver.status()
    const { voters, votersOutgoing, learners } = membership
    const numbers = `term ${term} applied ${applied} commit ${commit} last ${lastIndex}`
    const members = `${voters.join()}/${votersOutgoing.join()}/${learners.join()}`
    return `${this.raftId} of ${this.group}: ${role} of ${leader} ${numbers} ${members}`
  }

  // ---- inputs

  receive(from: string, messages: readonly Message[]): void {
    // Messages with another node's sender id, or addressed to a lost disk, are dropped.
    const own = messages.filter((one) => one.to === this.raftId && nodeOf(one.from) === from)
    if (this.#isStopped || own.length === 0) return
    this.#driver.step(own, this.#now)
    this.#turnSoon()
  }

  serve(
    from: string,
    requests: readonly AskedRequest[],
    tell: (answers: readonly PrimaryAnswer[]) => void,
  ): void {
    const key = ++this.#lastKey
    this.#waiting.set(key, tell)
    this.#server.request(key, from as NodeId, requests, this.#now)
    this.#turnSoon()
  }

  peerDown(peer: string): void {
    const { voters, votersOutgoing, learners } = this.membership
    for (const id of new Set([...voters, ...votersOutgoing, ...learners])) {
      if (id !== this.raftId && nodeOf(id) === peer) this.#driver.peerLost(id, this.#now)
    }
    this.#turnSoon()
  }

  transfer(to: RaftId): void {
    this.#driver.transferLeadership(to, this.#now)
    this.#turnSoon()
  }

  /** Compacts the history, as an operator would request. */
  compact(): void {
    const revision = this.state.revision - 1n
    if (!this.isInCharge || revision < 1n) return
    this.#driver.propose(encodeCommand({ type: 'compact', revision }), () => {})
    this.#turnSoon()
  }

  /** Captures the state once everything acknowledged before this call has been applied here. */
  capture(then: (state: Uint8Array) => void): void {
    this.#driver.readIndex((outcome) => {
      if (outcome === 'readable') then(joined(this.state.capture()))
    })
    this.#turnSoon()
  }

  // ---- time and turns

  get #now(): number {
    return this.#deps.host.clock.now()
  }

  /** Schedules a turn, so that inputs of the same instant are processed together. */
  #turnSoon(): void {
    if (this.#isTurnDue || this.#isStopped) return
    this.#isTurnDue = true
    this.#deps.host.clock.schedule(this.#now, () => this.#turn())
  }

  #turn(): void {
    this.#isTurnDue = false
    if (this.#isStopped) return
    this.#driver.flush(this.#now)
    for (let rounds = 0; this.#driver.isApplying; rounds++) {
      if (rounds > ROUNDS_MAX) throw new Error(`${this.raftId}: turns find no end`)
      this.#driver.apply(this.#now)
      this.#driver.flush(this.#now)
    }
    this.#server.flush()
    this.#arm()
  }

  #arm(): void {
    const { clock } = this.#deps.host
    const { nextDeadline } = this.#driver
    if (nextDeadline < this.#driverAt) {
      this.#cancelDriver()
      this.#driverAt = nextDeadline
      this.#cancelDriver = clock.schedule(nextDeadline, () => {
        this.#driverAt = Infinity
        this.#turn()
      })
    }
    const deadline = this.#server.nextDeadline(this.#now)
    if (deadline >= this.#serverAt) return
    this.#cancelServer()
    this.#serverAt = deadline
    this.#cancelServer = clock.schedule(deadline, () => {
      this.#serverAt = Infinity
      this.#tick(this.#now)
    })
  }

  #tick(now: number): void {
    this.#server.tick(now)
    if (now >= this.#planAt) {
      this.#planAt = now + PLAN_EVERY_MS
      this.#members.tick(now)
    }
    this.#turn()
  }

  #status(): GroupStatus {
    const status = this.#driver.status()
    const { id, role, leader, term, lastIndex, membership, progress } = status
    const isLeader = role === 'leader'
    return { self: id, isLeader, term, ...(leader && { leader }), lastIndex, membership, progress }
  }

  // ---- ports of the driver

  send(to: RaftId, messages: readonly Message[]): void {
    const { host, group } = this.#deps
    host.send(nodeOf(to), encodeFrame({ type: 'raft', group, messages }))
  }

  /** The transport reports an outcome after a delay, and may be wrong about it. */
  sendSnapshot(message: MessageOf<'snapshot'>, parts: Iterable<Uint8Array>): void {
    const { coverage, host } = this.#deps
    const { to, snapshot } = message
    coverage.hit('snapshot sent')
    this.send(to, [{ ...message, snapshot: { ...snapshot, data: joined(parts) } }])
    host.clock.schedule(this.#now + 20 + host.random.below(SNAPSHOT_MS_MAX), () => {
      if (this.#isStopped) return
      const result = host.random.below(2) === 0 ? 'received' : 'lost'
      this.#driver.reportSnapshot(to, result, this.#now)
      this.#turnSoon()
    })
  }

  write(record: LogRecord, done: () => void): void {
    this.#deps.log.write(record, this.#guarded(done))
  }

  saveSnapshot(captured: CapturedSnapshot, keepFrom: LogIndex, done: () => void): void {
    const { id, membership, parts } = captured
    this.#deps.log.save({ id, membership, data: joined(parts) }, keepFrom, this.#guarded(done))
  }

  /** Wraps a callback so that it does nothing after the replica has stopped. */
  #guarded(done: () => void): () => void {
    return () => {
      if (this.#isStopped) return
      done()
      this.#turnSoon()
    }
  }

  applied(entry: Entry, result: CommandResult | undefined): void {
    const { judge, group, raftId } = this.#deps
    judge.applied({ name: group, raftId }, entry, { result, state: this.state })
    this.#server.applied(entry.term, result, this.#now)
  }

  restored(id: EntryId): void {
    const { judge, coverage, group, raftId } = this.#deps
    coverage.hit('jumped to a snapshot')
    judge.state(group, raftId, id.index, this.state)
    this.#server.restored()
  }

  changed({ role, leader, term }: DriverState): void {
    const isLeader = role === 'leader'
    if (isLeader) this.#deps.judge.elected(this.group, this.raftId, term)
    this.#members.changed()
    const node = leader === undefined ? undefined : nodeOf(leader)
    this.#server.changed({ isLeader, term, ...(node && { leader: node }) })
  }

  membershipChanged(membership: Membership, index: LogIndex): void {
    this.#deps.judge.membership(this.group, membership, index)
  }
}

function joined(parts: Iterable<Uint8Array>): Uint8Array {
  return Uint8Array.from(Buffer.concat([...parts]))
}
