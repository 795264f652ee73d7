/** The common interface of the stores that the benchmark `primary` compares. */
import type { KnownPeer } from '@mycelium/fabric'

/** The number of keys that the steady load puts and gets. */
export const KEYS = 10_000
export const VALUE_BYTES = 100

/** Everything that a client needs to reach the members. It is passed between processes as JSON. */
export type ClientConfig =
  | { readonly contender: 'etcd'; readonly endpoints: readonly string[] }
  | { readonly contender: 'floor'; readonly port: number; readonly key: string }
  | {
      readonly contender: 'mycelium'
      /** The identity directory of the client's node. */
      readonly identityFolder: string
      readonly members: readonly KnownPeer[]
    }

/** One of the processes that replicate the state. */
export interface Member {
  readonly pid: number
}

/** A durable store of three members. */
export interface Store {
  /** The store's name and version. */
  readonly name: string
  /** The client configuration, available after the start. */
  readonly clientConfig: ClientConfig
  /** Starts the members and resolves when all respond. Call it only once. */
  start(): Promise<void>
  /** Returns the members in a stable order. A killed one is listed until it is restarted. */
  members(): readonly Member[]
  /** Kills all members. It is idempotent. */
  stop(): Promise<void>
}

/** A store that survives the failure of its leader, with its default timeouts. */
export interface Contender extends Store {
  /** Returns the current leader. */
  leader(): Promise<Member>
  /** Restarts a killed member, and resolves when it serves a linearizable read. */
  restart(pid: number): Promise<void>
}

/**
 * A client of all members. It accepts any number of concurrent operations, executes each at most
 * once, and settles each within 15 s.
 */
export interface Client {
  /** Resolves when the write is durable on a majority, and rejects if that is unknown. */
  put(key: string, value: Uint8Array): Promise<void>
  /** Performs a linearizable read. */
  get(key: string): Promise<Uint8Array | undefined>
  close(): Promise<void>
}

/** The machine cannot run the benchmark; the message says what to do. */
export class MachineLacksError extends Error {
  override readonly name = 'MachineLacksError'
}
