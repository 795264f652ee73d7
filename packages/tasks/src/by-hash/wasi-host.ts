/** What a worker needs of a WASI host. `@mycelium/processes` has one. */

/** One run of a WASI command. The thread takes ownership of the buffers of `stdin` and `files`. */
export interface CommandInit {
  /** The arguments, of which the first is the program's name. */
  readonly args: readonly string[]
  /** The environment, as `NAME=VALUE`. */
  readonly env: readonly string[]
  readonly stdin: Uint8Array
  /** The files with which it starts, by absolute path. */
  readonly files: readonly { readonly path: string; readonly bytes: Uint8Array }[]
  /** The 32 bytes from which its random bytes follow. */
  readonly seed: Uint8Array
  /** The limit of its memory and files together. */
  readonly memoryBytesMax: number
  /** The limit of its standard output and the files in `/out` together. */
  readonly outputBytesMax: number
  /** The most files in `/out`, and their longest path. */
  readonly filesMax: number
  readonly pathBytesMax: number
  /** How much of the end of its standard error is kept. */
  readonly errorBytesMax: number
}

/** How a run ends. All outcomes but `exhausted` are the same on every machine. */
export type CommandOutcome =
  | {
      readonly type: 'exited'
      readonly exitCode: number
      /** The trap that has ended it with the code 134, or else an empty string. */
      readonly trap: string
      readonly stdout: Uint8Array
      readonly stderr: Uint8Array
      /** The regular files in `/out`, by relative path. */
      readonly files: readonly { readonly path: string; readonly bytes: Uint8Array }[]
      /** The largest size that its memory and files have had. */
      readonly peakBytes: number
    }
  | { readonly type: 'too-long'; readonly outputBytes: number }
  /**
   * `refused`: it cannot start. `trapped`: the host has ended it. `exhausted`: this machine has run
   * out of memory or stack, or the thread has ended.
   */
  | { readonly type: 'refused' | 'trapped' | 'exhausted'; readonly why: string }

/** A thread that runs one module, one call at a time. No call rejects. */
export interface CommandThread {
  /** Compiles the module, whose buffer it takes. Resolves with an outcome only if that fails. */
  load(module: Uint8Array): Promise<CommandOutcome | undefined>
  /** Runs a new instance to its exit. */
  run(init: CommandInit): Promise<CommandOutcome>
  /** Ends the thread, even in an endless loop. It is idempotent. */
  stop(): Promise<void>
}

/** Imports a WASI host, and returns the function that starts one of its threads. */
export type WasiHostLoader = () => Promise<() => CommandThread>
