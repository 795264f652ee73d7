import { type AbortOptions, type BulkChannel, CodedError } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import {
  FRAME_OVERHEAD_BYTES,
  MODULE_BYTES_MAX,
  REASON_CHARS_MAX,
  MODULE_CACHE_BYTES_MAX,
  MODULE_CACHE_ENTRIES_MAX,
} from './constants.ts'
import type { WorkerAnswer, WorkerOffer } from './core/dispatch-types.ts'
import { ModuleCache } from './core/module-cache.ts'
import {
  TaskFrameError,
  TaskLimitError,
  TaskModuleError,
  TasksClosedError,
  TaskTrapError,
} from './errors.ts'
import { FrameChannel } from './frame-channel.ts'
import { hashOfModule, loadTaskModule, type TaskModule } from './task-module.ts'
import type { TaskRunner } from './task-runner.ts'
import { decodeRequesterFrame, encodeWorkerFrame, type RequesterFrame } from './wire.ts'

type TaskFrame = Extract<RequesterFrame, { type: 'task' }>
type Run = (signal: AbortSignal) => Promise<Uint8Array>

interface ServedChannelDeps {
  readonly runner: TaskRunner
  readonly manifests:
    | { run(manifest: Uint8Array, options: AbortOptions): Promise<Uint8Array> }
    | undefined
}

/** The code with which a withdrawal is confirmed. */
const WITHDRAWN = 'ERR_TASKS_WITHDRAWN'

/** The worker's end of one channel. */
export class ServedChannel {
  readonly #frames: FrameChannel
  readonly #runner: TaskRunner
  readonly #manifests: ServedChannelDeps['manifests']
  readonly #offer: WorkerOffer
  /** The modules received over this channel, or the reason why each was rejected. */
  readonly #modules: ModuleCache<TaskModule | TaskModuleError> = new ModuleCache({
    bytesMax: MODULE_CACHE_BYTES_MAX,
    modulesMax: MODULE_CACHE_ENTRIES_MAX,
  })
  /** The tasks that have not been answered yet, by assignment. */
  readonly #tasks: Map<number, AbortController> = new Map()
  readonly #answers: Set<Promise<void>> = new Set()
  #isLoadUnsent = false
  #isLoadSending = false
  #reportedOthersCount = 0

  constructor(channel: BulkChannel, { runner, manifests }: ServedChannelDeps, offer: WorkerOffer) {
    const frameBytesMax = Math.max(MODULE_BYTES_MAX, offer.inputBytesMax) + FRAME_OVERHEAD_BYTES
    this.#frames = new FrameChannel(channel, { frameBytesMax })
    this.#runner = runner
    this.#manifests = manifests
    this.#offer = offer
  }

  /** Serves the channel until it and all its tasks have ended. Never rejects. */
  async serve(): Promise<void> {
    this.#frames.send(encodeWorkerFrame({ type: 'offer', offer: this.#offer }))
    this.reportLoad()
    try {
      await this.#frames.read(async (body) => {
        await this.#take(decodeRequesterFrame(body))
        // Back-pressure: a peer that does not read responses cannot send more tasks.
        await this.#frames.untilUnsentBelow(2 * this.#offer.slots)
      })
    } catch {
      // The channel reports the error to its owner. Its tasks end here in any case.
    }
    for (const task of this.#tasks.values()) task.abort()
    await Promise.all(this.#answers)
  }

  end(): void {
    this.#frames.abort(new TasksClosedError('service'))
  }

  /** Reports the runner's load. Changes during a send are coalesced into one later report. */
  reportLoad(): void {
    this.#isLoadUnsent = true
    if (!this.#isLoadSending) void this.#sendLoad()
  }

  async #take(frame: RequesterFrame): Promise<void> {
    switch (frame.type) {
      case 'module':
        return this.#keep(frame.bytes)
      case 'task':
        return this.#begin(frame.assignment, this.#runOf(frame))
      case 'manifest': {
        const manifests = this.#manifests
        if (manifests === undefined) throw new TaskFrameError('this channel takes no tasks by hash')
        return this.#begin(frame.assignment, (signal) => manifests.run(frame.manifest, { signal }))
      }
      case 'withdraw':
        // If the task is unknown, its response is already on the way.
        return this.#tasks.get(frame.assignment)?.abort()
      case 'ping':
        return await this.#frames.sendUrgent(
          encodeWorkerFrame({ type: 'pong', nonce: frame.nonce }),
        )
    }
  }

  #keep(bytes: Uint8Array): void {
    let module: TaskModule | TaskModuleError
    try {
      module = loadTaskModule(bytes)
    } catch (error) {
      if (!(error instanceof TaskModuleError)) throw error
      module = error // cache it anyway, because the peer's mirror counts it
    }
    const hash = 'hash' in module ? module.hash : hashOfModule(bytes)
    this.#modules.put(hash, module, bytes.length)
  }

  #runOf({ module: hash, input, timeoutMs, outputBytesMax }: TaskFrame): Run {
    const module = this.#modules.use(hash)
    if (module === undefined) throw new TaskFrameError('a task without its module')
    return async (signal) => {
      if (module instanceof TaskModuleError) throw module
      return await this.#runner.run(module, input, { timeoutMs, outputBytesMax, signal })
    }
  }

  #begin(assignment: number, run: Run): void {
    const { slots } = this.#offer
    if (this.#tasks.size >= slots) throw new TaskFrameError(`more than ${slots} tasks at a time`)
    if (this.#tasks.has(assignment)) throw new TaskFrameError('an assignment comes twice')
    const task = new AbortController()
    this.#tasks.set(assignment, task)
    const answered = this.#answer(assignment, run, task.signal)
    this.#answers.add(answered)
    void answered.finally(() => this.#answers.delete(answered))
  }

  /** Runs a task and sends its response. Never rejects. */
  async #answer(assignment: number, run: Run, signal: AbortSignal): Promise<void> {
    let answer: WorkerAnswer
    try {
      answer = { type: 'output', output: await run(signal) }
    } catch (error) {
      answer = signal.aborted
        ? { type: 'failure', code: WITHDRAWN, why: 'as asked' }
        : failureOf(error)
    }
    // Free the slot before responding, because the next task may follow at once.
    this.#tasks.delete(assignment)
    this.#frames.send(encodeWorkerFrame({ type: 'answer', assignment, answer }))
    this.reportLoad()
  }

  async #sendLoad(): Promise<void> {
    this.#isLoadSending = true
    while (this.#isLoadUnsent) {
      this.#isLoadUnsent = false
      const { running, queued } = this.#runner.load
      const othersCount = Math.max(0, running + queued - this.#tasks.size)
      if (othersCount === this.#reportedOthersCount) continue
      this.#reportedOthersCount = othersCount
      await this.#frames.sendUrgent(encodeWorkerFrame({ type: 'load', othersCount }))
    }
    this.#isLoadSending = false
  }
}

function failureOf(error: unknown): WorkerAnswer {
  if (error instanceof TaskLimitError) {
    const { what, got, max } = error
    return { type: 'limit', what, got, max }
  }
  const isCoded = error instanceof CodedError
  const code = isCoded ? error.code : 'ERR_TASKS_CRASHED'
  const isOfTask = error instanceof TaskTrapError || error instanceof TaskModuleError
  const message = messageOf(error)
  const why = (isOfTask ? error.why : message).slice(0, REASON_CHARS_MAX)
  return { type: 'failure', code, why: why || 'no reason given' }
}
