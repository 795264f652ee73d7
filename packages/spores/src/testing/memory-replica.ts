/**
 * The state machine and the server of a store, with a queue in place of Raft's log. No answer waits
 * for a timer, and its only timer tells watches of expiries. So a test may skip days of fake time.
 */
import type { Clock, MonotonicMs, NodeId } from '@mycelium/interface'
import type { LeaseLink, LeaseLinkHandlers } from '@mycelium/lease'
import type { LocalServer } from '../client/ports.ts'
import { SERVER_TICK_MS } from '../constants.ts'
import { type ExtensionsInit, LeaderExtensions } from '../core/server/leader-extensions.ts'
import { Fifo } from '../core/collections/fifo.ts'
import type { Command, MembersView, PrimaryAnswer, PrimaryRequest } from '../core/protocol/model.ts'
import type { CommandOutcome } from '../core/protocol/outcomes.ts'
import { PrimaryServer } from '../core/server/primary-server.ts'
import { PrimaryState } from '../core/state/primary-state.ts'
import { encodeCommand } from '../wire.ts'
import { OPEN_POLICY } from '../records/write-policy.ts'

export const MEMORY_NODE = 'memory' as NodeId
const GROUP = '0.memory'
const TERM = 1

export class MemoryReplica implements LocalServer {
  readonly #clock: Clock
  readonly #state = new PrimaryState()
  readonly #server: PrimaryServer
  /** What a real replica would do after a write to its disk, or in a later turn. */
  readonly #tasks = new Fifo<() => void>()
  readonly #waiting = new Map<number, (answers: readonly PrimaryAnswer[]) => void>()
  /** The clock's time at the store's time 0. */
  readonly #startedAt: MonotonicMs
  #leases: LeaseLinkHandlers | undefined
  #index = 0
  #lastKey = 0
  #cancelTimer: (() => void) | undefined

  constructor(clock: Clock, init: ExtensionsInit) {
    this.#clock = clock
    this.#startedAt = clock.now()
    const state = this.#state
    const extensions = new LeaderExtensions(
      {
        ...{ self: MEMORY_NODE, state, replicas: () => [], peers: () => [] },
        probe: (_, settle) => settle('silent'),
        propose: (command, settle) => this.#propose(command, ({ kind }) => settle(kind)),
      },
      init,
    )
    const change = (): { refused: string } => ({ refused: 'a store in memory has one member' })
    const members = { group: GROUP, view: () => this.#view(), attach: () => {}, change }
    this.#server = new PrimaryServer(
      { state, policy: OPEN_POLICY, members, extensions },
      {
        propose: (command, _, settle) => this.#propose(command, settle),
        confirm: (settle) => this.#later(() => settle(true)),
        answer: (key, answers) => this.#take(key)?.(answers),
        reply: (_, frame) => this.#later(() => this.#leases?.onFrame(frame)),
        inCharge: () => {},
      },
    )
    this.#server.changed({ isLeader: true, term: TERM, leader: MEMORY_NODE })
    // Otherwise the first TTL would wait for a timer until the extensions are enabled.
    state.apply({ index: ++this.#index, data: encodeCommand({ type: 'open-extensions' }) })
    this.#server.applied(TERM, undefined, this.#startedAt)
  }

  async ask(
    requests: readonly PrimaryRequest[],
    { signal }: { readonly signal: AbortSignal },
  ): Promise<readonly PrimaryAnswer[]> {
    signal.throwIfAborted()
    this.#tick()
    const key = ++this.#lastKey
    const { promise, resolve, reject } = Promise.withResolvers<readonly PrimaryAnswer[]>()
    const abort = (): void => {
      this.#later(() => this.#server.cancel(key))
      if (this.#take(key)) reject(signal.reason)
    }
    this.#waiting.set(key, resolve)
    signal.addEventListener('abort', abort)
    const asked = requests.map((request) => ({ request }))
    this.#server.request(key, MEMORY_NODE, asked, this.#clock.now())
    this.settle()
    return await promise.finally(() => signal.removeEventListener('abort', abort))
  }

  /** Returns the link of the one lease client. */
  link(handlers: LeaseLinkHandlers): LeaseLink {
    this.#leases = handlers
    return {
      isUp: true,
      want: () => {},
      send: (frame) =>
        this.#later(() => this.#server.leaseFrame(MEMORY_NODE, frame, this.#clock.now())),
      close: () => Promise.resolve(void (this.#leases = undefined)),
    }
  }

  /** Does all that is queued, without waiting for a microtask. */
  settle(): void {
    for (let task = this.#tasks.shift(); task !== undefined; task = this.#tasks.shift()) task()
    this.#server.flush()
    this.#cancelTimer?.()
    const at = this.#waiting.size === 0 ? Infinity : this.#nextTickAt()
    this.#cancelTimer = at < Infinity ? this.#clock.schedule(at, () => this.#tick()) : undefined
  }

  #tick(): void {
    this.#server.tick(this.#clock.now())
    this.settle()
  }

  #nextTickAt(): MonotonicMs {
    const [grant] = this.#state.leases()
    const next = grant === undefined ? Infinity : this.#clock.now() + SERVER_TICK_MS
    return Math.min(next, this.#startedAt + (this.#state.nextExpiry ?? Infinity))
  }

  #later(task: () => void): void {
    if (this.#tasks.length === 0) void Promise.resolve().then(() => this.settle())
    this.#tasks.push(task)
  }

  #propose(command: Command, settle: (outcome: CommandOutcome) => void): void {
    const data = encodeCommand(command)
    this.#later(() => {
      const result = this.#state.apply({ index: ++this.#index, data })
      this.#server.applied(TERM, result, this.#clock.now())
      settle({ kind: 'applied', result })
    })
  }

  #take(key: number): ((answers: readonly PrimaryAnswer[]) => void) | undefined {
    const resolve = this.#waiting.get(key)
    this.#waiting.delete(key)
    return resolve
  }

  #view(): MembersView {
    const { revision, compactRevision, stateBytes, quotaBytes } = this.#state
    const members = [{ raftId: MEMORY_NODE, node: MEMORY_NODE, role: 'leader' }] as const
    const group = { group: GROUP, term: TERM, leader: MEMORY_NODE, members, votersWanted: 1 }
    return { ...group, revision, compactRevision, stateBytes, quotaBytes }
  }
}
