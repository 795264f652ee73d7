/**
 * Tells a replica within a fraction of a second that the machine of its leader, or the other
 * machine of its pair, is down. A verdict decides only when an election or a vote is attempted, so
 * a wrong one is safe.
 */
import type { Clock, Logger, MessageTransport, MonotonicMs, NodeId } from '@mycelium/interface'
import type { RaftMember } from '@mycelium/raft'
import { type GroupStatus, nodeOf } from '../core/membership/leader-membership.ts'
import type { WitnessVoters } from '../witness/witness-voters.ts'

/** How long a heartbeat or its response may be overdue before the sender's machine is probed. */
const MACHINE_QUIET_MS = 30
/** The unanswered probes after which a machine is down: 250 ms after its last message. */
const MACHINE_PROBES = 3

/**
 * Watches another node's machine until `signal` aborts. After `quietMs` without a message it sends
 * probes that a busy process does not delay, and the machine is down when `probes` in a row fail.
 */
export type WatchMachine = (
  node: NodeId,
  init: {
    readonly quietMs: number
    readonly probes: number
    readonly heardAt: () => MonotonicMs | undefined
    /** Takes a function to call when `heardAt` has changed, in place of an earlier one. */
    readonly onHeard?: (listener: () => void) => void
    readonly signal: AbortSignal
  },
  changed: (isDown: boolean) => void,
) => void

/** The elections that a replica has called for because probes found its leader's machine down. */
export interface ProbeElections {
  readonly started: number
  /** Those after which the leader was heard again on the same connection, and so had been alive. */
  readonly needless: number
}

export interface PeerProbesDeps {
  readonly clock: Clock
  readonly logger: Logger
  /** The transport of the `raft` protocol. */
  readonly transport: Pick<MessageTransport, 'addEventListener'>
  readonly watchMachine: WatchMachine
  readonly member: Pick<RaftMember<unknown>, 'state' | 'peerLost'>
  readonly witnesses: Pick<WitnessVoters, 'partners' | 'probed'> | undefined
}

interface Watch {
  readonly ended: AbortController
  heardAt: MonotonicMs | undefined
  listener?: () => void
}

export class PeerProbes {
  readonly #deps: PeerProbesDeps
  readonly #quietMs: number
  readonly #ended = new AbortController()
  readonly #watches = new Map<NodeId, Watch>()
  /** The leaders that were found down, for as long as their connections last. */
  readonly #suspects = new Set<NodeId>()
  /** The latest leader. It stays watched during an election, which it may survive. */
  #leader: NodeId | undefined
  #started = 0
  #needless = 0

  constructor(deps: PeerProbesDeps, { heartbeatMs }: { readonly heartbeatMs: number }) {
    this.#deps = deps
    this.#quietMs = heartbeatMs + MACHINE_QUIET_MS
    const { transport } = deps
    const { signal } = this.#ended
    transport.addEventListener('message', ({ detail }) => this.#heard(detail.from), { signal })
    for (const type of ['peer:up', 'peer:down'] as const) {
      transport.addEventListener(type, ({ detail }) => this.#suspects.delete(detail.peer), {
        signal,
      })
    }
  }

  get elections(): ProbeElections {
    return { started: this.#started, needless: this.#needless }
  }

  /** Starts and ends watches to match the member's role. */
  update({ self, leader, membership }: GroupStatus): void {
    if (leader !== undefined) this.#leader = leader === self ? undefined : nodeOf(leader)
    const isVoter = membership.voters.includes(self) || membership.votersOutgoing.includes(self)
    const partners = this.#deps.witnesses?.partners() ?? []
    this.#keep(isVoter && this.#leader !== undefined ? [this.#leader, ...partners] : partners)
  }

  stop(): void {
    this.#keep([])
    this.#ended.abort()
  }

  #keep(nodes: readonly NodeId[]): void {
    if (this.#ended.signal.aborted) return
    for (const [node, { ended }] of this.#watches) {
      if (nodes.includes(node)) continue
      ended.abort()
      this.#watches.delete(node)
    }
    for (const node of nodes) if (!this.#watches.has(node)) this.#watch(node)
  }

  #watch(node: NodeId): void {
    const watch: Watch = { ended: new AbortController(), heardAt: undefined }
    this.#watches.set(node, watch)
    const init = { quietMs: this.#quietMs, probes: MACHINE_PROBES, heardAt: () => watch.heardAt }
    const onHeard = (listener: () => void): void => void (watch.listener = listener)
    this.#deps.watchMachine(node, { ...init, onHeard, signal: watch.ended.signal }, (isDown) => {
      if (isDown) this.#lost(node)
      this.#deps.witnesses?.probed(node, isDown)
    })
  }

  #lost(node: NodeId): void {
    const { member, logger } = this.#deps
    const { leader } = member.state
    if (leader === undefined || nodeOf(leader) !== node) return
    logger.log('info', "the leader's machine does not answer probes", { node })
    this.#started++
    this.#suspects.add(node)
    member.peerLost?.(node)
  }

  #heard(node: NodeId): void {
    const watch = this.#watches.get(node)
    if (watch !== undefined) watch.heardAt = this.#deps.clock.now()
    watch?.listener?.()
    if (this.#suspects.delete(node)) this.#needless++
  }
}
