/** What a process host needs from its surroundings. */
import type {
  AbortOptions,
  Clock,
  Logger,
  MessageTransport,
  NodeId,
  Random,
} from '@mycelium/interface'
import type { MemberLog } from '@mycelium/raft'
import type { ProcessDefinition } from './core/definition.ts'
import type { Candidate } from './core/placement.ts'
import type { StartProgram } from './core/program.ts'
import type { Outvoted } from './core/state-votes.ts'

/** The definitions of all processes, which all hosts share. */
export interface ProcessTable {
  /** Returns this node's copy. It may lag, but never goes back. */
  list(): readonly ProcessDefinition[]
  /** Returns true if {@link list} omits nothing, so that the files of all others may be deleted. */
  isComplete(): boolean
  /** Calls `changed` after each change of the copy, until `signal` aborts. */
  watch(changed: () => void, signal: AbortSignal): void
  /**
   * Replaces the latest definition atomically, or deletes it if `decide` returns `undefined`.
   * `decide` may be called several times, and throws to refuse.
   */
  update<After extends ProcessDefinition | undefined>(
    name: string,
    decide: (current: ProcessDefinition | undefined) => After,
    options: AbortOptions,
  ): Promise<After>
}

/** The files of one replica: its log, and blobs whose names end with their SHA-256 hash. */
export interface ReplicaFiles {
  /** Opens or creates the log. A damaged one is set aside, and replaced by one with a new id. */
  openLog(): Promise<MemberLog & AsyncDisposable>
  /** Returns false if the log's files were deleted, which an open log does not notice. */
  hasLog(): Promise<boolean>
  save(name: string, bytes: Uint8Array): Promise<void>
  /** Reads up to `length` bytes of a blob. Returns `undefined` if there is no such blob. */
  read(name: string, offset: number, length: number): Promise<Uint8Array | undefined>
  /** Deletes the blobs that `isObsolete` selects. */
  prune(isObsolete: (name: string) => boolean): Promise<void>
}

/** Where a node keeps its replicas, by the id of their process. */
export interface ProcessStorage {
  filesOf(id: string): ReplicaFiles
  list(): Promise<readonly string[]>
  remove(id: string): Promise<void>
  /** Returns the SHA-256 hash of a blob in hexadecimal. */
  hash(bytes: Uint8Array): Promise<string>
}

/** What a network decides about its nodes. */
export interface NodePolicy {
  /** @default this node and its peers, each with room for 32 replicas */
  candidates(): readonly Candidate[]
  /**
   * Returns true while reachable nodes have yet to say whether they are candidates.
   * @default false
   */
  expectsCandidates(): boolean
  /**
   * Returns true if this node replaces lost replicas. It is safe for several to do so at once.
   * @default true for the lowest id among this node and its peers
   */
  isManager(): boolean
  /**
   * Returns true if a node may use the standard streams, and is believed about wrong output.
   * @default true
   */
  mayControl(node: NodeId): boolean
  /**
   * Returns `leaving` if a node's replicas should move now, or `returning` if they should stay
   * although it is unreachable.
   * @default neither
   */
  absenceOf(node: NodeId): 'leaving' | 'returning' | undefined
  /**
   * Receives each recent finding on the manager, perhaps many times.
   * @default it is kept in memory, for `isDistrusted`
   */
  report(process: string, finding: Outvoted): Promise<void> | void
  /** Returns true if a node's replicas should move as soon as another node has room. */
  isDistrusted(node: NodeId): boolean
}

export interface ProcessHostDeps {
  readonly clock: Clock
  readonly random: Random
  readonly logger?: Logger
  /** A transport for messages of at least 64 KiB. The host is its only request handler. */
  readonly transport: MessageTransport
  readonly table: ProcessTable
  readonly storage: ProcessStorage
  readonly policy?: Partial<NodePolicy>
  /** @default a WASI host in a worker thread */
  readonly startProgram?: StartProgram
  /** Schedules work for after the input that is pending now. @default `setImmediate` */
  readonly nextTurn?: (callback: () => void) => void
}
