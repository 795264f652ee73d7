/** The entries of a process's Raft log. Each may be repeated without a second effect. */
import type { NodeId, UnixMs } from '@mycelium/interface'
import type { StreamId } from './program.ts'

/**
 * What a client of a process uses: a `connection` to its socket, the standard streams (`attach`),
 * or only the standard output (`pipe`).
 */
export type SessionKind = 'connection' | 'attach' | 'pipe'

/** Why a session was not opened. */
export type Refusal = 'exited' | 'no-socket' | 'full' | 'attached' | 'not-allowed'

export interface ProcessExit {
  readonly code: number
  /** The engine's message, if the program has trapped. */
  readonly trap: string | undefined
}

/** A replica's claim about its program after `position` inputs. */
export interface Claim {
  /** A random number for each start of the program on a replica. */
  readonly run: number
  readonly position: number
}

export type Command =
  | { readonly type: 'open'; readonly nonce: number; readonly kind: SessionKind }
  | {
      readonly type: 'input'
      readonly session: number
      readonly offset: number
      readonly bytes: Uint8Array
      readonly isEnded: boolean
      /** How much of each of the session's outputs the client has taken. */
      readonly delivered: readonly number[]
    }
  | { readonly type: 'close'; readonly session: number; readonly delivered: readonly number[] }
  /** A part of another process's standard output. */
  | {
      readonly type: 'piped'
      readonly writer: string
      readonly offset: number
      readonly bytes: Uint8Array
      readonly isEnded: boolean
    }
  /** Output that nobody reads is dropped, so that the program can go on. */
  | { readonly type: 'discard'; readonly stream: StreamId; readonly offset: number }
  /** The leader acts on this generation of the definition, so no later leader uses an older one. */
  | { readonly type: 'configure'; readonly generation: number; readonly isPiped: boolean }
  | { readonly type: 'time' }
  | { readonly type: 'snapshot' }
  | (Claim & { readonly type: 'captured'; readonly blob: string; readonly sizeBytes: number })
  | (Claim & ProcessExit & { readonly type: 'exited' })
  /** A replica's output has contradicted that of two others. */
  | { readonly type: 'dissent'; readonly node: NodeId; readonly run: number }

export interface LogEntry {
  /** The leader's time. */
  readonly atMs: UnixMs
  /** The node that has asked for the entry. */
  readonly from: NodeId
  readonly command: Command
}
