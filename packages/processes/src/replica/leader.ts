/** The duties of a replica while it leads: timers, snapshots, pipes and the group's members. */
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import { STDERR, STDOUT, WINDOW_BYTES } from '../constants.ts'
import { busiestOf, isSnapshotDue, membershipChangeFor } from '../core/leader-rules.ts'
import type { Command } from '../core/log-entry.ts'
import { PipeReader, type PipeReaderDeps } from './pipe-reader.ts'
import type { SessionFeeds } from './session-feeds.ts'

/** The shortest wait of a timer. Each one that fires is a write to three disks. */
const TIMER_MS_MIN = 5
/** How long another node must be the better leader, or this one's program be unready. */
const HANDOVER_MS = 2_000
/** The most entries by which a new leader may be behind. Inputs wait while it catches up. */
const HANDOVER_LAG_MAX = 512

export interface LeaderDeps extends PipeReaderDeps {
  readonly feeds: SessionFeeds
  isReady(): boolean
}

export class Leader {
  readonly #deps: LeaderDeps
  readonly #pipes = new Map<string, PipeReader>()
  /** The kinds of its own entries that are on their way. */
  readonly #proposing = new Set<string>()
  #timer: { readonly deadlineMs: number; readonly cancel: () => void } | undefined
  #snapshot: { readonly position: number; readonly at: MonotonicMs } | undefined
  #handoverAt: MonotonicMs | undefined

  constructor(deps: LeaderDeps) {
    this.#deps = deps
  }

  /** Reacts to new entries, and to the progress of the program. */
  follow(): void {
    const { clock } = this.#deps
    const state = this.#deps.state()
    const { generation, pipe } = this.#deps.definition()
    if (generation > state.header.generation) {
      this.#propose({ type: 'configure', generation, isPiped: pipe !== undefined })
    }
    if (this.#snapshot?.position !== state.start) {
      this.#snapshot = { position: state.start, at: clock.now() }
    }
    if (isSnapshotDue(state, clock.now() - this.#snapshot.at)) this.#propose({ type: 'snapshot' })
    this.#setTimer()
    for (const reader of this.#pipes.values()) reader.pump()
  }

  tick(): void {
    const { feeds, proposer } = this.#deps
    const { header } = this.#deps.state()
    this.follow()
    for (const session of header.sessions.values()) {
      if (!feeds.isSilent(session)) continue
      proposer.submit(session.node, { type: 'close', session: session.id, delivered: [] })
    }
    this.#openPipes()
    if (header.generation === 0) return
    this.#discardUnread()
    if (this.#deps.definition().generation === header.generation) this.#manageGroup()
  }

  stop(): void {
    this.#timer?.cancel()
    for (const reader of this.#pipes.values()) reader.stop()
  }

  #propose(command: Command, key: string = command.type): void {
    if (this.#proposing.has(key)) return
    this.#proposing.add(key)
    this.#deps.proposer.submit(this.#deps.self, command, () => this.#proposing.delete(key))
  }

  /** Turns the program's timer into an entry, unless another input comes first. */
  #setTimer(): void {
    const { clock } = this.#deps
    const [state, run] = [this.#deps.state(), this.#deps.run()]
    const deadlineMs =
      run?.waitsAt(state.end) && !state.isFull ? run.progress?.deadlineMs : undefined
    if (deadlineMs === this.#timer?.deadlineMs) return
    this.#timer?.cancel()
    this.#timer = undefined
    if (deadlineMs === undefined) return
    const delayMs = Math.max(TIMER_MS_MIN, deadlineMs - this.#deps.proposer.now())
    const cancel = clock.schedule(clock.now() + delayMs, () => {
      this.#timer = undefined
      this.#propose({ type: 'time' })
    })
    this.#timer = { deadlineMs, cancel }
  }

  /**
   * Drops the older half of a full window. Once per tick, this limits the rate of unread output.
   */
  #discardUnread(): void {
    const [state, run] = [this.#deps.state(), this.#deps.run()]
    for (const stream of [STDOUT, STDERR]) {
      const delivered = state.deliveredOf(stream)
      const isFull = (run?.streamOf(stream).written.end ?? 0) - delivered >= WINDOW_BYTES
      if (!isFull || run?.exit || state.isFull || state.hasReader(stream)) continue
      this.#propose({ type: 'discard', stream, offset: delivered + WINDOW_BYTES / 2 }, `${stream}`)
    }
  }

  #openPipes(): void {
    for (const [writer, reader] of this.#pipes) if (reader.isOver) this.#pipes.delete(writer)
    for (const { id } of this.#deps.definitions.writersOf(this.#deps.id)) {
      if (!this.#pipes.has(id)) this.#pipes.set(id, new PipeReader(this.#deps, id))
    }
  }

  #manageGroup(): void {
    const { member, clock, self, logger } = this.#deps
    const { replicas } = this.#deps.definition()
    const isLeaving = !replicas.some(({ node, role }) => node === self && role === 'voter')
    const successor = this.#successor(!isLeaving && this.#deps.isReady())
    this.#handoverAt = successor ? (this.#handoverAt ?? clock.now() + HANDOVER_MS) : undefined
    if (successor && (isLeaving || clock.now() >= this.#handoverAt!)) {
      this.#handoverAt = undefined
      void this.#handOver(successor)
    }
    const change = membershipChangeFor(replicas, member.status().membership)
    if (change === undefined || isLeaving) return
    member.proposeChange(change).catch((error: unknown) => {
      logger.log('debug', 'a change of replicas will be repeated', { error: String(error) })
    })
  }

  /** Transfers the leadership, unless that replica is silent or its program does not run. */
  async #handOver(successor: NodeId): Promise<void> {
    const { network, member, id, signal } = this.#deps
    const status = await network.statusOf(successor, id, signal)
    if (status?.state !== 'ready' || member.state.role !== 'leader') return
    member.transferLeadership(`${successor}/${status.disk}`)
  }

  /** Returns the node of a voter that should lead instead. */
  #successor(canStay: boolean): NodeId | undefined {
    const { member, self, random } = this.#deps
    const { progress, lastIndex } = member.status()
    const able: NodeId[] = []
    for (const { node, disk, role } of this.#deps.definition().replicas) {
      const peer = progress.get(`${node}/${disk}`)
      const isCurrent = peer?.state === 'replicate' && lastIndex - peer.match <= HANDOVER_LAG_MAX
      if (isCurrent && !peer.isLearner && role === 'voter' && node !== self) able.push(node)
    }
    if (!canStay) return able[random.below(Math.max(1, able.length))]
    const busiest = busiestOf(this.#deps.state(), [self, ...able])
    return busiest === self ? undefined : busiest
  }
}
