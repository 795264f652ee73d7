/** What the nodes of a process send each other, apart from Raft's own messages. */
import type { Command, ProcessExit, Refusal } from './log-entry.ts'
import type { StreamId } from './program.ts'
import type { Outvoted } from './state-votes.ts'

export interface OutputChunk {
  readonly offset: number
  readonly bytes: Uint8Array
  /** True if the stream ends after these bytes. */
  readonly isEnded: boolean
}

/** One replica's view of a session. A later view makes up for a lost one, except for its bytes. */
export interface SessionView {
  readonly type: 'view'
  readonly nonce: number
  readonly session: number
  readonly run: number
  /** The term in which this replica leads, or 0. */
  readonly leaderTerm: number
  /** The length of the input that is in the log. Its end counts as one more byte, as in TCP. */
  readonly accepted: number
  /** The offset up to which the client may send. */
  readonly inputLimit: number
  /** True if the program reads no more of the input. */
  readonly isInputClosed: boolean
  /** True if the program has read all input and waits, and no output follows this view's. */
  readonly isIdle: boolean
  readonly outputs: readonly (OutputChunk & {
    readonly stream: StreamId
    readonly delivered: number
  })[]
  readonly exit: ProcessExit | undefined
}

/** A message from a replica to the node of a client. */
export type ClientMessage =
  | SessionView
  | { readonly type: 'refused'; readonly nonce: number; readonly reason: Refusal }
  | { readonly type: 'gone'; readonly nonce: number; readonly session: number }

/** A message to a replica. */
export type ReplicaMessage =
  /** Asks for a log entry. Only the leader reacts. */
  | { readonly type: 'propose'; readonly command: Command }
  /** Keeps a session alive, and asks for a view with the outputs from these offsets. */
  | {
      readonly type: 'sync'
      readonly nonce: number
      readonly session: number
      readonly offsets: readonly number[]
    }

export type Message = ClientMessage | ReplicaMessage

export type Request =
  | { readonly type: 'status' }
  | { readonly type: 'blob'; readonly name: string; readonly offset: number }
  /**
   * Asks for the retained output of a standard stream, from an offset or the oldest byte after it.
   */
  | { readonly type: 'tail'; readonly stream: StreamId; readonly offset: number }

/** What a replica says about itself. */
export interface ReplicaStatus {
  /** The id of its log, if that is open. */
  readonly disk: string | undefined
  /** `ready`: it follows a leader, and its program has caught up. */
  readonly state: 'starting' | 'ready' | 'failed'
  /** What it waits for, or why it has failed. */
  readonly message: string
  /** The cause of a failure that an administrator can remedy. */
  readonly cause?: 'cpu-time' | 'no-module' | undefined
  readonly isLeader: boolean
  /** The sorted Raft ids of the voters. It is empty while they change. */
  readonly voters: readonly string[]
  readonly memoryBytes: number
  readonly connectionCount: number
  /** The number of inputs that its program has taken, and that the confirmed snapshot has. */
  readonly position: number
  readonly snapshotPosition: number
  readonly exit: ProcessExit | undefined
  readonly outvoted: readonly Outvoted[]
}
