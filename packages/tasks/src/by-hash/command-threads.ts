import { readFile } from 'node:fs/promises'
import type { Clock } from '@mycelium/interface'
import { unlessAborted, withTimeout } from '@mycelium/interface/system'
import { TaskTimeoutError } from '../errors.ts'
import type { HeldBlob } from './blob-store.ts'
import type { CommandInit, CommandOutcome, CommandThread, WasiHostLoader } from './wasi-host.ts'

/** How long an idle thread waits for another task of its module. */
const IDLE_MS_MAX = 10_000
/** A thread that has used more memory ends, because an idle one would keep that. */
const KEPT_BYTES_MAX = 2 ** 26

/** Returns how long the compilation of a module may take. It needs about 1 s for 2 MiB of code. */
export function compileMsOf(moduleBytes: number): number {
  return 30_000 + Math.ceil(moduleBytes / 500)
}

interface IdleThread {
  readonly hash: string
  readonly thread: CommandThread
  readonly cancelTimer: () => void
}

/**
 * The threads of WASI tasks. Each has compiled one module, and is reused for its further tasks.
 * There are never more than the most calls that have been under way at once.
 */
export class CommandThreads implements AsyncDisposable {
  readonly #clock: Clock
  readonly #loadHost: WasiHostLoader
  readonly #idle = new Set<IdleThread>()

  constructor(clock: Clock, loadHost: WasiHostLoader) {
    this.#clock = clock
    this.#loadHost = loadHost
  }

  /** Runs a command. Rejects with `ERR_TASKS_TIMEOUT`, or with the reason of the signal. */
  async run(
    module: HeldBlob,
    init: CommandInit,
    { timeoutMs, signal }: { readonly timeoutMs: number; readonly signal: AbortSignal },
  ): Promise<CommandOutcome> {
    const within = <Result>(ms: number, work: Promise<Result>): Promise<Result> =>
      withTimeout(
        { clock: this.#clock, ms, signal, createError: () => new TaskTimeoutError(ms) },
        (limit) => unlessAborted(work, limit),
      )
    const all = [...this.#idle]
    const idle = all.find(({ hash }) => hash === module.hash) ?? all[0]
    const isLoaded = idle?.hash === module.hash
    if (idle) this.#take(idle)
    if (!isLoaded) await idle?.thread.stop()
    const thread = isLoaded ? idle.thread : (await this.#loadHost())()
    let outcome: CommandOutcome | undefined
    try {
      if (!isLoaded) {
        const bytes = await readFile(module.file)
        outcome = await within(compileMsOf(module.sizeBytes), thread.load(bytes))
      }
      return (outcome ??= await within(timeoutMs, thread.run(init)))
    } finally {
      const isSmall =
        outcome?.type === 'exited' && outcome.peakBytes + outcome.stdout.length <= KEPT_BYTES_MAX
      if (isSmall && !signal.aborted) this.#keep(module.hash, thread)
      else await thread.stop()
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#idle].map((idle) => this.#take(idle).stop()))
  }

  #keep(hash: string, thread: CommandThread): void {
    const stop = (): void => void this.#take(idle).stop()
    const cancelTimer = this.#clock.schedule(this.#clock.now() + IDLE_MS_MAX, stop)
    const idle = { hash, thread, cancelTimer }
    this.#idle.add(idle)
  }

  #take(idle: IdleThread): CommandThread {
    idle.cancelTimer()
    this.#idle.delete(idle)
    return idle.thread
  }
}
