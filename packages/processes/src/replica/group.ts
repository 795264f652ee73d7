/** A replica with an open log. It connects its Raft member, its program and its clients. */
import type { NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import {
  createBootstrap,
  createRaftMember,
  type MemberLog,
  type RaftMemberInit,
} from '@mycelium/raft'
import { nodesOf } from '../core/definition.ts'
import type { LogEntry } from '../core/log-entry.ts'
import type { ReplicaMessage, ReplicaStatus } from '../core/messages.ts'
import { type Applied, ProcessState } from '../core/process-state.ts'
import type { ProgramRun } from '../core/program-run.ts'
import { decodeEntry, decodeState, encodeState } from '../core/stored-format.ts'
import { Leader } from './leader.ts'
import { ProgramSupervisor } from './program-supervisor.ts'
import { Proposer } from './proposer.ts'
import type { GroupContext, ReplicaContext } from './replica-context.ts'
import { SessionFeeds } from './session-feeds.ts'

/**
 * A silent leader is replaced after 350 to 700 ms. The log is compacted often, because each write
 * takes a page of it, however short its entries are.
 */
const RAFT_SETTINGS = {
  tickMs: 50,
  heartbeatTicks: 2,
  electionTicks: 7,
  snapshotEntries: 10_000,
  keptEntries: 2_000,
} as const
const TICK_MS = 200
/** The ticks between two checks that the log is still on the disk. */
const LOG_CHECK_TICKS = 15

export class Group {
  readonly #context: GroupContext
  readonly #ended = new AbortController()
  readonly #supervisor: ProgramSupervisor
  readonly #feeds: SessionFeeds
  readonly #proposer: Proposer
  #state = new ProcessState()
  #leader: Leader | undefined
  #isStarted = false

  constructor(replica: ReplicaContext, log: MemberLog) {
    const { signal } = this.#ended
    const member = createRaftMember<Applied>(
      {
        clock: replica.clock,
        random: replica.random,
        nextTurn: replica.nextTurn,
        log,
        transport: replica.network.groupTransport(replica.id, signal),
        mayTakePart: (node) => nodesOf(replica.definition()).includes(node),
        machine: {
          apply: ({ data }) => this.#apply(decodeEntry(data)),
          capture: () => encodeState(this.#state),
          restore: (data) => {
            this.#state = decodeState(data)
            this.#feeds.touchAll()
          },
        },
      },
      { group: 'process', ...RAFT_SETTINGS, ...bootstrapFor(replica, log) },
    )
    this.#context = {
      ...replica,
      member,
      signal: AbortSignal.any([replica.signal, member.failed, signal]),
      state: () => this.#state,
    }
    this.#feeds = new SessionFeeds(this.#context)
    this.#proposer = new Proposer(this.#context)
    this.#supervisor = new ProgramSupervisor(this.#context, (progress) => {
      if (progress) this.#feeds.progressed(progress)
      else this.#feeds.rewind()
      this.#publish()
    })
    member.addEventListener('changed', () => this.#changeRole())
    member.addEventListener('applied', () => {
      this.#supervisor.execution?.follow()
      this.#publish()
    })
  }

  get run(): ProgramRun | undefined {
    return this.#supervisor.execution?.run
  }

  /** Serves until the replica stops. Rejects if the log fails. */
  async serve(): Promise<void> {
    const { member, signal, clock, files } = this.#context
    let running: Promise<void> | undefined
    try {
      await member.start()
      this.#isStarted = true
      running = this.#supervisor.run()
      for (let ticks = 1; !signal.aborted; ticks++) {
        this.#supervisor.tick()
        this.#leader?.tick()
        await pause(TICK_MS, signal, clock)
        if (ticks % LOG_CHECK_TICKS === 0 && !(await files.hasLog()))
          throw new Error('its log was deleted')
      }
      member.failed.throwIfAborted()
    } finally {
      this.#ended.abort()
      this.#leader?.stop()
      this.#leader = undefined
      await Promise.all([member.stop(), running])
    }
  }

  receive(from: NodeId, message: ReplicaMessage): void {
    if (message.type === 'sync') {
      this.#feeds.sync(from, message)
      this.#feeds.flush(this.run)
    } else if (this.#leader) this.#proposer.request(from, message.command, this.run)
  }

  status(): Omit<ReplicaStatus, 'disk'> | undefined {
    const { member, signal } = this.#context
    if (!this.#isStarted || signal.aborted) return undefined
    const { membership, leader, role } = member.status()
    const { condition } = this.#supervisor
    const { exit, outvoted } = this.#state.header.votes
    const isLeaderless = leader === undefined && condition.state !== 'failed'
    return {
      ...(isLeaderless ? { state: 'starting', message: 'it waits for a leader' } : condition),
      isLeader: role === 'leader',
      voters: membership.votersOutgoing.length > 0 ? [] : membership.voters,
      memoryBytes: this.run?.progress?.memoryBytes ?? 0,
      connectionCount: this.#state.sessionsOf('connection').length,
      position: this.run?.position ?? 0,
      snapshotPosition: this.#state.start,
      exit,
      outvoted,
    }
  }

  #apply(entry: LogEntry): Applied {
    const { member } = this.#context
    const { type } = entry.command
    // The output needs a follower's vote, so the commit must not wait for the next entry.
    if (this.#leader)
      for (const node of nodesOf(this.#context.definition())) member.tellCommit?.(node)
    // A new checkpoint drops inputs, so the program gets them first.
    if (type === 'captured') this.#supervisor.execution?.follow()
    const applied = this.#state.apply(entry)
    if (typeof applied === 'object') this.#feeds.touch(applied)
    if (type === 'exited' || type === 'configure') this.#feeds.touchAll()
    return applied
  }

  #publish(): void {
    this.#feeds.flush(this.run)
    this.#leader?.follow()
  }

  #changeRole(): void {
    this.#leader?.stop()
    this.#leader = undefined
    if (this.#context.member.state.role !== 'leader') return
    this.#leader = new Leader({
      ...this.#context,
      proposer: this.#proposer,
      feeds: this.#feeds,
      run: () => this.run,
      isReady: () => this.#supervisor.condition.state === 'ready',
    })
    // The views tell each client where to repeat its input.
    this.#feeds.touchAll()
    this.#publish()
  }
}

/** Only a founder's own log starts the group. Any other waits until a leader adds it. */
function bootstrapFor(replica: ReplicaContext, log: MemberLog): Pick<RaftMemberInit, 'bootstrap'> {
  const { founders } = replica.definition()
  if (!founders.includes(`${replica.self}/${log.diskId}`)) return {}
  const members = founders.map((id) => id.split('/') as [NodeId, string])
  return { bootstrap: createBootstrap(members.map(([node, diskId]) => ({ node, diskId }))) }
}
