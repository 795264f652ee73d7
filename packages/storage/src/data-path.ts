/**
 * An owner reaches replicas through {@link DataPath}, and knows nothing of channels, frames or
 * files. The fast path, which bypasses it during a delegation, is in `native/`.
 */
import { addAbortListener } from 'node:events'
import type { NodeId } from '@mycelium/interface'
import type { Reply, Request, SnapshotRequest } from './core/messages.ts'

/** The data path that an engine uses. */
export interface DataPathChoice {
  readonly kind: 'native' | 'typescript'
  /** Why the data path is not native. */
  readonly reason?: string
}

/**
 * Where to accept lanes: the direct TLS connections from other nodes' native threads. Nothing
 * listens until the first lane is requested.
 */
export interface LanesInit {
  /** The addresses to listen on. */
  readonly hosts: readonly string[]
  /**
   * The TCP port.
   * @default any free port
   */
  readonly port?: number
  /**
   * Allows a free port in place of a `port` that is taken, and receives it.
   * @default no lanes are accepted while `port` is taken
   */
  readonly onFallback?: (port: number) => void
  /**
   * Returns the hosts at which others can currently reach this node.
   * @default `hosts`
   */
  readonly reachable?: () => readonly string[]
  /**
   * Returns true for an address of this machine, such as one on Wi-Fi, that a lane should use only
   * if no other is reached.
   * @default none
   */
  readonly isSpare?: (address: string) => boolean
}

/** A connection to one replica. Requests arrive in order, or it is lost. No method throws. */
export interface Line {
  send(id: number, request: Request | SnapshotRequest): void
  close(): void
}

/** The callbacks of a connection. They are never called from within one of its methods. */
export interface LineListener {
  readonly onReply: (id: number, reply: Reply) => void
  readonly onLost: (cause: unknown) => void
}

/** Connects to replicas, and serves this node's replicas to all owners until it is disposed of. */
export interface DataPath extends AsyncDisposable {
  /**
   * Connects to a replica.
   * @param name - the result of {@link copyName}
   */
  connect(node: NodeId, name: string, listener: LineListener): Line
  /** See `EmbeddedEngine.discardBrokenCopy`. */
  discardBroken(name: string, signal: AbortSignal): Promise<void>
}

/**
 * Returns the name of a replica and its directory. It includes the uid, so a volume never touches
 * another's files.
 */
export const copyName = (id: string, { uid }: { readonly uid: string }): string => `${id}.${uid}`

export const isCopyName = (name: string): boolean => /^[\w-]{1,64}[.][0-9a-f]{32}$/.test(name)

/** Sends one request on a connection of its own. */
export async function askOnce(
  connect: (listener: LineListener) => Line,
  request: Request | SnapshotRequest,
  signal: AbortSignal,
): Promise<Reply> {
  signal.throwIfAborted()
  const { promise, resolve, reject } = Promise.withResolvers<Reply>()
  const line = connect({ onLost: reject, onReply: (_, reply) => resolve(reply) })
  using _ = addAbortListener(signal, () => reject(signal.reason))
  line.send(0, request)
  try {
    return await promise
  } finally {
    line.close()
  }
}
