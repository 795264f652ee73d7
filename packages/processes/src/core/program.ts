/**
 * The boundary of a deterministic program. Its outputs and snapshots follow from its module, its
 * {@link ProgramInit} and the sequence of its inputs, however fast those arrive.
 */

/** The number of a byte stream: 0 to 2 are the standard streams, and the rest are connections. */
export type StreamId = number

/** What happens to a program. An event for a stream that is gone only advances the clock. */
export type ProgramEvent =
  /** A client has connected to the listening socket. Stream numbers are never reused. */
  | { readonly type: 'connect'; readonly stream: StreamId }
  | { readonly type: 'data'; readonly stream: StreamId; readonly bytes: Uint8Array }
  /** The sender has finished, so the program reads an end of file after the data. */
  | { readonly type: 'end'; readonly stream: StreamId }
  /**
   * The client is gone. The program can read what has arrived, and its writes fail. The retained
   * output is dropped, and the stream has no further outputs. Every connection ends with this.
   */
  | { readonly type: 'reset'; readonly stream: StreamId }
  /**
   * The output before `offset` was delivered. A write waits while a whole window is undelivered.
   * The offset never goes back, and counts at most as what the program has written.
   */
  | { readonly type: 'delivered'; readonly stream: StreamId; readonly offset: number }
  /** Only time has passed. */
  | { readonly type: 'time' }

/**
 * An event with the leader's Unix time, or a request for a snapshot, which the program cannot see.
 */
export type ProgramInput =
  | (ProgramEvent & { readonly atMs: number })
  | { readonly type: 'snapshot' }

/** What a program does. */
export type ProgramOutput =
  | {
      readonly type: 'data'
      readonly stream: StreamId
      readonly offset: number
      readonly bytes: Uint8Array
    }
  /** The program writes no more to the stream, whose length is `offset`. */
  | { readonly type: 'end'; readonly stream: StreamId; readonly offset: number }
  /** The program has closed a connection or its standard input. A connection has ended before. */
  | { readonly type: 'closed'; readonly stream: StreamId }
  /** The program has read or discarded the stream's input before `offset`. */
  | { readonly type: 'read'; readonly stream: StreamId; readonly offset: number }
  /** The program has exited, after all its streams have ended. A trap has the code 134. */
  | { readonly type: 'exit'; readonly code: number; readonly trap?: string }

/** A file with which a program starts, or a directory if it has no bytes. */
export interface ProgramFile {
  /** The absolute path. Missing parent directories are created. */
  readonly path: string
  readonly bytes?: Uint8Array
}

/** What a program starts with. It must be the same on all replicas. */
export interface ProgramInit {
  /** A module that `prepareModule` has returned. */
  readonly module: Uint8Array
  readonly files: readonly ProgramFile[]
  /** The arguments, of which the first is the program's name. */
  readonly args: readonly string[]
  /** The environment, as `NAME=VALUE`. */
  readonly env: readonly string[]
  /** The 32 secret bytes from which the program's random bytes follow. */
  readonly seed: Uint8Array
  /** The Unix time at which the program's clock starts. */
  readonly startMs: number
  /** True if the program gets a listening socket. */
  readonly listens: boolean
  /** The limit of its memory and files together. */
  readonly memoryBytesMax: number
  /** The CPU time that it may use without waiting for an input. */
  readonly computeMsMax: number
}

/** How far a program has come. */
export interface ProgramProgress {
  /** The outputs since the last report, in order. How they are batched is not deterministic. */
  readonly outputs: readonly ProgramOutput[]
  /** The number of inputs that this run has taken. */
  readonly takenCount: number
  /** True if the program waits for the next input. */
  readonly isWaiting: boolean
  /** The Unix time with which an input would end that wait, if the program has set a timer. */
  readonly deadlineMs: number | undefined
  /** The size of its memory and files. */
  readonly memoryBytes: number
}

/** Why a program cannot go on on one machine, although it might on another. */
export type ProgramFailure = 'stack' | 'memory' | 'cpu-time' | 'crash'

/** The callbacks of a running program. They come in order, and never after `stop` is called. */
export interface ProgramObserver {
  progressed(progress: ProgramProgress): void
  /**
   * Receives the snapshot for each `snapshot` input, after all earlier outputs. Equal states have
   * equal bytes on every architecture and version of Node.
   */
  captured(snapshot: Uint8Array): void
  failed(failure: ProgramFailure, message: string): void
}

/** A program that runs on this machine. */
export interface RunningProgram {
  /** Queues inputs. The program takes one only when it waits for something that it lacks. */
  push(inputs: readonly ProgramInput[]): void
  /** Ends the program, even in an endless loop. It is idempotent. */
  stop(): Promise<void>
}

/**
 * Starts a program, or continues it from a snapshot. In that case it first repeats, for each stream
 * that was not reset, the retained `data` (even if that is empty), `read`, `end` and `closed`.
 * Connections retain their undelivered output, and the standard streams their last whole window.
 */
export type StartProgram = (
  init: ProgramInit & { readonly snapshot?: Uint8Array },
  observer: ProgramObserver,
) => RunningProgram
