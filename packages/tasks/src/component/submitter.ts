import { createHash } from 'node:crypto'
import { UsageError } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import type { BlobStore, HeldBlob } from '../by-hash/blob-store.ts'
import { compileMsOf } from '../by-hash/command-threads.ts'
import { PAGE_BYTES } from '../by-hash/manifest-runner.ts'
import {
  type BlobFile,
  type BlobName,
  decodeResultManifest,
  encodeTaskManifest,
  type ResultManifest,
  type TaskManifest,
  totalOf,
} from '../by-hash/manifest.ts'
import { Permits } from '../by-hash/permits.ts'
import { BLOB_BYTES_MAX, FILES_MAX } from '../constants.ts'
import { DEADLINE_MS_MAX } from '../dispatch-options.ts'
import { TaskBlobError, TaskFrameError, TaskLimitError, TasksClosedError } from '../errors.ts'
import type { TaskResult } from '../result-verifier.ts'
import { ModuleReference } from '../task-module.ts'
import type { TaskSettings } from './commands.ts'
import { NamespaceSlots } from './namespace-slots.ts'
import { capabilityOf, type TaskManager, type TaskManagerDeps } from './task-manager.ts'
import { WorkerPool } from './worker-pool.ts'
import { type Attribution, attributionOf, deadlineMsOf } from './workers.ts'

/** The slowest link for which a worker gets enough time to fetch: 8 Mbit/s. */
const FETCHED_BYTES_PER_MS = 1_000
/** How often a task runs if its workers do not deliver the outputs that they have named. */
const RUNS_MAX = 3
/** Verified tasks wait in their workers' queues, which hold 64, so only these many are sent. */
const VERIFIED_MAX = 32
const EMPTY: BlobName = { hash: createHash('sha256').digest('hex'), sizeBytes: 0 }

/** What the tasks of one request have in common. The caller holds its blobs. */
export interface TaskRequest {
  readonly namespace: string
  readonly settings: TaskSettings
  readonly module: BlobName
  readonly files: readonly BlobFile[]
}

export type TaskReport = ResultManifest & Attribution

/** A result whose blobs stay on this node until it is disposed of. */
export interface TaskOutcome extends AsyncDisposable {
  readonly report: TaskReport
  /** The standard output, and then the files. */
  readonly outputs: readonly HeldBlob[]
}

/** What the command and the HTTP API use to submit tasks by hash. */
export interface SubmitterParts {
  readonly context: TaskManagerDeps
  readonly blobs: BlobStore
  readonly submitter: TaskSubmitter
}

/** The requester's side of tasks by hash. */
export class TaskSubmitter implements AsyncDisposable {
  readonly #tasks: TaskManager
  readonly #pool: WorkerPool
  readonly #slots = new Map<string, NamespaceSlots>()
  /** Each verified task takes three slots or more, so this queues about one behind each thread. */
  readonly #verified = new Permits(() =>
    Math.min(VERIFIED_MAX, Math.max(2, Math.floor((2 * this.#pool.slotCount) / 3))),
  )
  readonly #stopped = new AbortController()

  constructor(tasks: TaskManager) {
    this.#tasks = tasks
    this.#pool = new WorkerPool(tasks)
  }

  /**
   * Runs a task when its namespace and a worker have room, and fetches its outputs. Rejects like
   * `TaskDispatcher.run` and `NamespaceSlots.take`, or with `ERR_TASKS_BLOB`.
   */
  async run(request: TaskRequest, input: BlobName, callers: AbortSignal): Promise<TaskOutcome> {
    const manifest = this.#manifestOf(request, input)
    const signal = AbortSignal.any([callers, this.#stopped.signal])
    const without: NodeId[] = []
    for (let runCount = 1; ; runCount++) {
      const result = await this.#dispatch(request, manifest, { without, signal })
      try {
        return await this.#collect(result, { owner: request.namespace, signal })
      } catch (error) {
        const isOfWorker = error instanceof TaskBlobError || error instanceof TaskFrameError
        if (!isOfWorker || runCount === RUNS_MAX) throw error
        // A single worker may only have restarted, so it stays eligible.
        if (this.#pool.workerCount > without.length + 1) without.push(result.worker)
      }
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new TasksClosedError('dispatcher'))
    await this.#pool[Symbol.asyncDispose]()
    for (const slots of this.#slots.values()) await slots[Symbol.asyncDispose]()
  }

  #manifestOf({ settings, module, files: common }: TaskRequest, given: BlobName): TaskManifest {
    const { args, env, inputPath: path, memoryMebibytes, timeoutSeconds } = settings
    const files = path === undefined ? common : [...common, { ...given, path }]
    if (files.length > FILES_MAX) throw new UsageError(`a task has at most ${FILES_MAX} files`)
    const got = totalOf([given, ...common])
    if (got > BLOB_BYTES_MAX) throw new TaskLimitError('input bytes', { got, max: BLOB_BYTES_MAX })
    return {
      source: this.#tasks.deps.fabric.nodeId,
      ...{ module, files, args, env, input: path === undefined ? given : EMPTY },
      memoryBytes: memoryMebibytes * 2 ** 20 + totalOf(files),
      timeoutMs: timeoutSeconds * 1_000,
    }
  }

  async #dispatch(
    { namespace, settings }: TaskRequest,
    manifest: TaskManifest,
    { without, ...options }: { readonly without: readonly NodeId[]; readonly signal: AbortSignal },
  ): Promise<TaskResult> {
    const tasks = this.#tasks
    const slots = this.#slots.getOrInsertComputed(
      namespace,
      () => new NamespaceSlots(tasks.deps, namespace),
    )
    await using slot = await slots.take(options.signal)
    const signal = slot.lost ? AbortSignal.any([options.signal, slot.lost]) : options.signal
    const liarsMax = tasks.liarsMaxOf(settings.liarsMax)
    using _turn = liarsMax > 0 ? await this.#verified.take(signal) : undefined
    const [module, { timeoutMs }] = [referenceOf(manifest), manifest]
    // An unverified task may wait long for a free worker. Each of its attempts has a deadline.
    const deadlineMs =
      liarsMax > 0 ? deadlineMsOf({ timeoutMs, liarsMax }) + 2 * module.setupMs : DEADLINE_MS_MAX
    const demand = { timeoutMs, deadlineMs, without, requires: settings.requires.map(capabilityOf) }
    const init = { ...demand, signal, verifier: await tasks.verifierFor(liarsMax) }
    try {
      return await this.#pool.use(
        (dispatcher) =>
          dispatcher.run(module, encodeTaskManifest(manifest), { ...init, waitsForWorkers: false }),
        signal,
      )
    } finally {
      if (liarsMax > 0) await tasks.excluded.save()
    }
  }

  /** Fetches the outputs from the first of the workers that delivers them. */
  async #collect(
    result: TaskResult,
    options: { readonly owner: string; readonly signal: AbortSignal },
  ): Promise<TaskOutcome> {
    const report = { ...decodeResultManifest(result.output), ...attributionOf(this.#tasks, result) }
    const fetchFrom = async (from: NodeId): Promise<TaskOutcome> => {
      await using held = new AsyncDisposableStack()
      const outputs = []
      for (const blob of [report.output, ...report.files])
        outputs.push(held.use(await this.#tasks.fetcher.fetch(blob, { ...options, from })))
      return Object.assign(held.move(), { report, outputs })
    }
    let failure: unknown
    for (const from of result.verified?.agreeing ?? [result.worker]) {
      try {
        return await fetchFrom(from)
      } catch (error) {
        if (!(error instanceof TaskBlobError)) throw error
        failure = error
      }
    }
    throw failure
  }
}

function referenceOf({ module, input, files, memoryBytes }: TaskManifest): ModuleReference {
  const fetchMs = Math.ceil(totalOf([module, input, ...files]) / FETCHED_BYTES_PER_MS)
  return new ModuleReference({
    hash: module.hash,
    byteLength: module.sizeBytes,
    memoryPagesMax: Math.ceil(memoryBytes / PAGE_BYTES),
    setupMs: fetchMs + compileMsOf(module.sizeBytes),
  })
}
