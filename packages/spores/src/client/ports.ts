/** The dependencies and the interface of a client of the shared state. Types only. */
import type {
  AbortOptions,
  Clock,
  KeyValueState,
  Logger,
  MessageTransport,
  NodeId,
  Random,
} from '@mycelium/interface'
import type { PrimaryAnswer, PrimaryRequest } from '../core/protocol/model.ts'

/** The transport of the `primary` protocol, as clients use it. */
export type PrimaryTransport = Pick<
  MessageTransport,
  'self' | 'messageBytesMax' | 'peers' | 'request' | 'addEventListener'
>

/** The transport of the `primary-leases` protocol: one-way messages in both directions. */
export type LeaseTransport = Pick<
  MessageTransport,
  'self' | 'messageBytesMax' | 'peers' | 'send' | 'addEventListener'
>

/** The server on this node, if it is a replica. It is called directly, without a message. */
export interface LocalServer {
  /**
   * Serves a batch of requests as a remote replica would. Rejects with `signal.reason` on abort.
   * After any other rejection it is unknown what was executed.
   */
  ask(
    requests: readonly PrimaryRequest[],
    options: { readonly signal: AbortSignal },
  ): Promise<readonly PrimaryAnswer[]>
}

export interface PrimaryClientDeps {
  readonly clock: Clock
  readonly random: Random
  readonly logger?: Logger
  readonly transport: PrimaryTransport
  /** Returns the known nodes to try, likely leaders first. It is called for each leader search. */
  readonly nodes: () => readonly NodeId[]
  /**
   * Returns the current voters, if this node knows them.
   * @default those that the last leader search found
   */
  readonly voters?: () => readonly NodeId[] | undefined
  /**
   * Returns whether a group must not be used, because this node belongs to another.
   * @default false
   */
  readonly isRival?: (group: string) => boolean
  readonly local?: LocalServer
  /**
   * Returns whether `local` is in use, on a node that can start or stop being a replica.
   * @default true
   */
  readonly usesLocal?: () => boolean
}

/** What the wiring inside this package adds, so that errors name their causes. */
export interface GroupClientDeps extends PrimaryClientDeps {
  /** Returns what is known to keep calls from being answered, as a clause for people. */
  readonly obstacle?: () => string | undefined
  /** True if the state is that of a store, whose quota is an option. */
  readonly isStore?: boolean
}

export interface PrimaryClientInit {
  /**
   * The timeout of a call, in ms. A longer one rides out longer network failures; a shorter one
   * reports them sooner.
   *
   * @default 10_000
   */
  readonly timeoutMs?: number
  /**
   * The maximum number of messages in flight for each kind of call. Further calls wait for the next
   * batch. More reduces waiting on slow links; fewer makes batches larger and cheaper.
   *
   * @default 2
   */
  readonly batchesMax?: number
  /**
   * The maximum number of watches that long-poll at once; further ones take turns. More delivers
   * changes sooner to a client with many watches. Fewer leaves other calls more of the concurrent
   * requests that a replica accepts from one peer (32 by default). Watches at the client's own
   * replica do not count.
   *
   * @default 24
   */
  readonly pollsMax?: number
}

/** A client's knowledge of the leader, shared with other protocols that talk to the leader. */
export interface LeaderSource {
  /** The presumed leader. */
  readonly leader: NodeId | undefined
  /**
   * Keeps searching whenever the leader is unknown, and calls `listener` for each one found, even
   * if it is the same again. Returns an idempotent function that unsubscribes.
   */
  follow(listener: (leader: NodeId) => void): () => void
  /** Returns the nodes that may become the leader. */
  voters?(): readonly NodeId[]
  /** Reports that a node denies being the leader, with the leader that it named, if any. */
  refused(node: NodeId, leader: NodeId | undefined): void
  /** Reports that a node is unreachable or has timed out. */
  failed(node: NodeId): void
}

/** The requests, other than key-value operations, that only the leader serves. */
export type LeaderRequest = Extract<
  PrimaryRequest,
  { readonly type: 'members' | 'attach' | 'change-members' }
>

/**
 * A client of the shared state. It finds the leader, retries lost requests, and has each operation
 * executed at most once.
 */
export interface PrimaryClient extends KeyValueState, AsyncDisposable {
  readonly leaders: LeaderSource
  /**
   * Sends a request to the leader and returns its response, including a `denied` or `refused`
   * failure. Rejects with `ERR_KV_UNAVAILABLE` or, for a change, `ERR_KV_OUTCOME_UNKNOWN`.
   */
  ask(request: LeaderRequest, options?: AbortOptions): Promise<PrimaryAnswer>
  /**
   * Ends the watches and rejects pending calls with `ERR_KV_CLOSED`, or with
   * `ERR_KV_OUTCOME_UNKNOWN` if they may have been executed. Idempotent.
   */
  close(): Promise<void>
}
