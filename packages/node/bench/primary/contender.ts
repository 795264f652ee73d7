/** What the benchmark `primary` compares, and the one face that it sees of each. */
import type { KnownPeer } from '@mycelium/fabric'

/** What is put and got under steady load. */
export const KEYS = 10_000
export const VALUE_BYTES = 100

/** How a process reaches the members: all that a client needs, and crosses processes as JSON. */
export type ClientConfig =
  | { readonly contender: 'etcd'; readonly endpoints: readonly string[] }
  | { readonly contender: 'floor'; readonly port: number; readonly key: string }
  | {
      readonly contender: 'mycelium'
      /** Of the node that the client is. */
      readonly identityFolder: string
      readonly members: readonly KnownPeer[]
    }

/** One of the processes that keep the state. */
export interface Member {
  readonly pid: number
}

/** Three members that keep what is put on their disks. */
export interface Store {
  /** With its version. */
  readonly name: string
  /** Once started. */
  readonly clientConfig: ClientConfig
  /** Starts the members; settled when each answers. Once. */
  start(): Promise<void>
  /** In an order that stays; one that was killed is named until it has been restarted. */
  members(): readonly Member[]
  /** Ends all members, at once. Idempotent. */
  stop(): Promise<void>
}

/** A store that outlives its leader, with the timeouts it has by default. */
export interface Contender extends Store {
  /** The one that leads now. */
  leader(): Promise<Member>
  /** Starts a member again that was killed; settled when it answers a linearizable read. */
  restart(pid: number): Promise<void>
}

/**
 * A client of all members. Takes any number of operations at a time, executes none twice, and ends
 * each within 15 s.
 */
export interface Client {
  /** Settled when the write is durable on a majority; rejects when that is not known. */
  put(key: string, value: Uint8Array): Promise<void>
  /** Linearizable. */
  get(key: string): Promise<Uint8Array | undefined>
  close(): Promise<void>
}

/** The machine cannot run the benchmark; the message says what to do. */
export class MachineLacksError extends Error {
  override readonly name = 'MachineLacksError'
}
