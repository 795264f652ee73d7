import { addAbortListener } from 'node:events'
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import { Alarm, PendingRequests } from '@mycelium/interface/system'
import type { RaftMember } from '@mycelium/raft'
import type { LocalServer } from '../client/ports.ts'
import { nodeOf } from '../core/membership/leader-membership.ts'
import type {
  Command,
  CommandResult,
  PrimaryAnswer,
  PrimaryRequest,
} from '../core/protocol/model.ts'
import { type AskedRequest, PrimaryServer } from '../core/server/primary-server.ts'
import type { ServerDeps } from '../core/server/server-ports.ts'
import { NotKeeperError } from '../errors.ts'
import { LeaseLinks } from '../leases/lease-links.ts'
import { encodeCommand } from '../wire.ts'
import type { ReplicaDeps } from './replica-init.ts'

/**
 * How long after a tick a message may cause the next. The ticks then fall into step with Raft's
 * heartbeats. A lower value gets there sooner, but causes more ticks under load.
 */
const EARLY_TICK_MS = 70

/**
 * Runs a {@link PrimaryServer} on a Raft member. It gives the server its timer and its links to the
 * lease clients, and turns its responses into promises.
 */
export class ReplicaServer implements LocalServer {
  readonly #deps: ReplicaDeps
  readonly #raft: RaftMember<CommandResult>
  readonly #server: PrimaryServer
  readonly #leaseLinks: LeaseLinks
  readonly #timer: Alarm
  readonly #onTick: (now: MonotonicMs) => void
  readonly #waiting = new PendingRequests<number, readonly PrimaryAnswer[]>()
  readonly #listening = new AbortController()
  #unobserve: (() => void) | undefined
  #lastKey = 0
  #isFlushDue = false
  #tickedAt = -Infinity
  #isStopped = false

  /** @param onTick - runs after each tick of the server, so that the replica needs no timer */
  constructor(
    deps: ReplicaDeps,
    raft: RaftMember<CommandResult>,
    parts: ServerDeps,
    onTick: (now: MonotonicMs) => void,
  ) {
    const { clock, logger } = deps
    this.#deps = deps
    this.#raft = raft
    this.#onTick = onTick
    this.#timer = new Alarm(() => this.#tick(), clock)
    this.#server = new PrimaryServer(parts, {
      propose: (command, bytes, settle) => {
        raft.submit(bytes ?? encodeCommand(command), (outcome) => {
          this.#tellWhoWaits(command)
          if (outcome.kind === 'applied' && outcome.result !== undefined) {
            settle({ kind: 'applied', result: outcome.result })
          } else settle({ kind: outcome.kind === 'dropped' ? 'dropped' : 'unknown' })
          this.#flushSoon()
        })
      },
      confirm: (settle) => {
        raft.whenReadable((outcome) => settle(outcome === 'readable'))
      },
      answer: (key, answers) => this.#waiting.resolve(key, answers),
      reply: (to, frame) => this.#leaseLinks.reply(to, frame),
      inCharge: (isInCharge) => {
        logger.log(
          'info',
          isInCharge ? 'leads the shared state' : 'no longer leads the shared state',
        )
        this.#leaseLinks.inCharge(isInCharge)
      },
    })
    const server = this.#server
    this.#leaseLinks = new LeaseLinks({
      clock,
      logger,
      transport: deps.leases,
      loop: deps.loop,
      server: {
        get leader() {
          return server.leader
        },
        epochFloor: () => parts.state.epochFloor,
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
      this.#raft.tellCommit?.(command.node)
  }

  /** Follows the Raft member. `onChange` runs first when its role, leader or term changes. */
  observe(onChange: () => void): void {
    this.#unobserve = this.#raft.observe({
      applied: (entry, result) => {
        this.#server.applied(entry.term, result, this.#deps.clock.now())
        this.#flushSoon()
      },
      restored: () => {
        this.#server.restored()
        this.#flushSoon()
      },
      changed: ({ role, leader, term }) => {
        onChange()
        const node = leader === undefined ? undefined : nodeOf(leader)
        this.#server.changed({ isLeader: role === 'leader', term, ...(node && { leader: node }) })
      },
    })
  }

  startTicks(sharesWakeUps: boolean): void {
    this.#arm()
    const { signal } = this.#listening
    if (sharesWakeUps) this.#deps.raft.addEventListener('message', this.#tickIfAwake, { signal })
  }

  /** Stops the ticks and gives up the leadership. */
  fail(): void {
    this.#isStopped = true
    this.#timer.set(undefined)
    this.#server.changed({ isLeader: false, term: 0 })
  }

  stop(): void {
    this.#isStopped = true
    this.#timer.set(undefined)
    this.#listening.abort()
    this.#unobserve?.()
    this.#leaseLinks.stop()
    this.#waiting.rejectEach(() => new NotKeeperError())
  }

  get isInCharge(): boolean {
    return this.#server.isInCharge
  }

  get leader(): NodeId | undefined {
    return this.#server.leader
  }

  setBehind(isBehind: boolean): void {
    this.#server.setBehind(isBehind)
  }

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
    const answers = this.#waiting.wait(key, signal)
    using _ = addAbortListener(signal, () => this.#server.cancel(key))
    try {
      this.#server.request(key, from, requests, this.#deps.clock.now())
    } catch (error) {
      // The policy may have thrown.
      this.#waiting.reject(key, error)
      this.#server.cancel(key)
    }
    return await answers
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
    if (!this.#isStopped) this.#timer.advance(this.#server.nextDeadline(this.#deps.clock.now()))
  }

  /** Ticks a little early if a message has woken the process, so that the timer need not. */
  readonly #tickIfAwake = (): void => {
    if (!this.#isStopped && this.#deps.clock.now() >= this.#tickedAt + EARLY_TICK_MS) this.#tick()
  }

  #tick(): void {
    const now = (this.#tickedAt = this.#deps.clock.now())
    this.#timer.set(undefined)
    this.#server.tick(now)
    this.#onTick(now)
    this.#flushSoon()
  }
}
