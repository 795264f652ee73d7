/** Keeps a replica's program running: it loads the checkpoint, and starts again after a fault. */
import { messageOf } from '@mycelium/interface/errors'
import { pause, unlessAborted } from '@mycelium/interface/system'
import type { ReplicaStatus } from '../core/messages.ts'
import type { ProgramProgress } from '../core/program.ts'
import { decodeImage } from '../core/stored-format.ts'
import { obtainBlob } from './blobs.ts'
import { Execution, type ExecutionInit } from './execution.ts'
import type { GroupContext } from './replica-context.ts'

/** The delay after a failure doubles, which bounds the CPU time of a program that always fails. */
const RETRY_MS_MIN = 500
const RETRY_MS_MAX = 600_000
/** How often a missing blob is asked for before the replica counts as failed. */
const FETCH_TRIES_MAX = 10

export class ProgramSupervisor {
  readonly #context: GroupContext
  readonly #progressed: (progress: ProgramProgress | undefined) => void
  #execution: Execution | undefined
  /** Ends the current attempt, or the delay after it. */
  #attempt = new AbortController()
  #computeMsMax = 0
  /** The position at which the program has caught up, once the leader has confirmed the log. */
  #target: number | undefined
  #isCaughtUp = false
  #failure: Pick<ReplicaStatus, 'message' | 'cause'> | undefined
  #retryMs = RETRY_MS_MIN

  /** @param progressed - gets `undefined` before the first report of each run */
  constructor(context: GroupContext, progressed: (progress: ProgramProgress | undefined) => void) {
    this.#context = context
    this.#progressed = progressed
  }

  get execution(): Execution | undefined {
    return this.#execution
  }

  get condition(): Pick<ReplicaStatus, 'state' | 'message' | 'cause'> {
    if (this.#isCaughtUp) return { state: 'ready', message: '' }
    if (this.#failure !== undefined) return { state: 'failed', ...this.#failure }
    const isLoaded = this.#execution?.run.progress !== undefined
    return { state: 'starting', message: isLoaded ? 'it catches up' : 'it loads the program' }
  }

  tick(): void {
    this.#execution?.tick()
    if (this.#context.definition().computeMsMax !== this.#computeMsMax) this.#attempt.abort()
  }

  /** Runs until the context's signal aborts, and never rejects. */
  async run(): Promise<void> {
    const { logger, clock } = this.#context
    while (!this.#context.signal.aborted) {
      this.#attempt = new AbortController()
      const signal = AbortSignal.any([this.#context.signal, this.#attempt.signal])
      const { name, computeMsMax } = this.#context.definition()
      if (computeMsMax !== this.#computeMsMax) this.#failure = undefined
      this.#computeMsMax = computeMsMax
      try {
        const reason = await this.#execute(signal)
        logger.log('warn', 'a replica restarts from its snapshot', { process: name, reason })
      } catch (error) {
        if (signal.aborted) continue
        const message = messageOf(error)
        const isTooSlow = error instanceof Error && error.cause === 'cpu-time'
        this.#failure = { message, cause: isTooSlow ? 'cpu-time' : undefined }
        logger.log('error', 'a replica has failed', { process: name, error: message })
        await pause(this.#retryMs, signal, clock)
        this.#retryMs = Math.min(2 * this.#retryMs, RETRY_MS_MAX)
      }
    }
  }

  async #execute(signal: AbortSignal): Promise<string> {
    await using execution = new Execution(this.#context, {
      ...(await this.#load(signal)),
      progressed: (progress) => {
        this.#checkProgress()
        this.#progressed(progress)
      },
    })
    try {
      this.#execution = execution
      this.#target = this.#context.state().end
      this.#progressed(undefined)
      execution.follow()
      return await unlessAborted(execution.over, signal)
    } finally {
      this.#execution = undefined
      this.#isCaughtUp = false
    }
  }

  async #load(signal: AbortSignal): Promise<Omit<ExecutionInit, 'progressed'>> {
    const context = this.#context
    for (let tries = 1; ; tries++) {
      // An old log may name a checkpoint that was deleted, so it must be up to date first.
      await context.member.readIndex({ signal })
      const { image: name, startMs, listens, memoryBytesMax } = context.definition()
      const image = await obtainBlob(context, name)
      const { checkpoint } = context.state().header.votes
      const snapshot = checkpoint && (await obtainBlob(context, checkpoint.blob))
      if (image && (snapshot || !checkpoint)) {
        const settings = { startMs, listens, memoryBytesMax, computeMsMax: this.#computeMsMax }
        const program = { ...decodeImage(image), ...settings, ...(snapshot && { snapshot }) }
        return { program, start: checkpoint?.position ?? 0 }
      }
      if (tries >= FETCH_TRIES_MAX) {
        this.#failure = image
          ? { message: 'no reachable node has its snapshot' }
          : { message: 'no reachable node has its module', cause: 'no-module' }
      }
      await pause(RETRY_MS_MIN, signal, context.clock)
    }
  }

  #checkProgress(): void {
    const [run, target] = [this.#execution?.run, this.#target]
    if (run === undefined || target === undefined) return
    if (!run.exit && run.position <= target && !run.waitsAt(target)) return
    this.#isCaughtUp = true
    this.#failure = undefined
    // A snapshot that cannot be stored fails a run that has caught up, so this waits for new input.
    if (run.position > target) this.#retryMs = RETRY_MS_MIN
  }
}
