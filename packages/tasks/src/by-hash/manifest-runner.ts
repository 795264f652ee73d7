import { readFile } from 'node:fs/promises'
import type { AbortOptions } from '@mycelium/interface'
import {
  BLOB_BYTES_MAX,
  ERROR_BYTES_MAX,
  FILES_MAX,
  MODULE_BYTES_MAX,
  MODULE_CACHE_BYTES_MAX,
  MODULE_CACHE_ENTRIES_MAX,
  PATH_BYTES_MAX,
  REASON_CHARS_MAX,
} from '../constants.ts'
import { makeDeterministic } from '../core/deterministic.ts'
import { isCommand } from '../core/inspect-module.ts'
import { ModuleCache } from '../core/module-cache.ts'
import { TaskCrashedError, TaskLimitError, TaskModuleError, TaskTrapError } from '../errors.ts'
import { loadTaskModule, type TaskModule } from '../task-module.ts'
import type { RunModule, SharedRunner } from '../task-runner.ts'
import type { BlobStore, HeldBlob } from './blob-store.ts'
import type { BlobFetcher } from './blob-transfer.ts'
import type { CommandThreads } from './command-threads.ts'
import {
  type BlobName,
  decodeTaskManifest,
  encodeResultManifest,
  nameOf,
  seedOf,
  type TaskManifest,
} from './manifest.ts'
import type { CommandOutcome } from './wasi-host.ts'

export const PAGE_BYTES = 65_536
/** An output is hashed in slices of this size, so that the node stays responsive. */
const SLICE_BYTES = 2 ** 20
/** The bytes that a worker holds for each byte of a module, which it rewrites and compiles. */
const MODULE_COPIES = 6
/** The same for the output, whose buffer grows by copying. */
const OUTPUT_COPIES = 2
/**
 * A task's whole budget, as a multiple of the limit of its memory. With the default limit, it has
 * room for the largest module, input and output together.
 */
const BUDGET_FACTOR = 5.5
const LIMITS = {
  filesMax: FILES_MAX,
  pathBytesMax: PATH_BYTES_MAX,
  errorBytesMax: ERROR_BYTES_MAX,
}
const NOTHING = new Uint8Array()

type Exit = Omit<Extract<CommandOutcome, { type: 'exited' }>, 'type' | 'peakBytes'>

interface Fetched {
  readonly module: HeldBlob
  readonly input: HeldBlob
  readonly files: readonly (readonly [path: string, HeldBlob])[]
}

export interface ManifestRunnerDeps {
  readonly runner: SharedRunner
  readonly store: BlobStore
  readonly fetcher: BlobFetcher
  /** Without it, only modules without imports run. */
  readonly threads: CommandThreads | undefined
}

/** The worker's side of tasks by hash. Their results are the same on every machine. */
export class ManifestRunner {
  /** The limit of one task's memory and files. */
  readonly memoryPagesMax: number
  readonly #deps: ManifestRunnerDeps
  readonly #modules = new ModuleCache<TaskModule | 'command'>({
    bytesMax: MODULE_CACHE_BYTES_MAX,
    modulesMax: MODULE_CACHE_ENTRIES_MAX,
  })

  constructor(deps: ManifestRunnerDeps, { memoryBytesMax }: { readonly memoryBytesMax: number }) {
    this.memoryPagesMax = Math.floor(memoryBytesMax / PAGE_BYTES)
    this.#deps = deps
  }

  /**
   * Fetches a task's blobs, runs it, stores its outputs, and returns the manifest of its result.
   * Rejects like `TaskRunner.run`, or with `ERR_TASKS_BLOB` or `ERR_TASKS_FRAME`.
   */
  async run(manifest: Uint8Array, options: AbortOptions): Promise<Uint8Array> {
    const { runner, fetcher } = this.#deps
    const task = decodeTaskManifest(manifest)
    const { timeoutMsMax } = runner.config
    const outputBytesMax = this.#admit(task, task.memoryBytes)
    if (task.timeoutMs > timeoutMsMax)
      throw new TaskLimitError('timeout ms', { got: task.timeoutMs, max: timeoutMsMax })
    await using held = new AsyncDisposableStack()
    const place = { ...options, from: task.source, owner: task.source }
    const fetch = async (blob: BlobName) => held.use(await fetcher.fetch(blob, place))
    const [module, input] = [await fetch(task.module), await fetch(task.input)]
    const files: [string, HeldBlob][] = []
    for (const file of task.files) files.push([file.path, await fetch(file)])
    const loaded = await this.#load(module)
    return await runner.occupy(
      (signal, runModule) =>
        loaded === 'command'
          ? this.#runCommand(task, { module, input, files }, { outputBytesMax, signal })
          : this.#runPlain(task, { module: loaded, input }, runModule),
      options,
    )
  }

  /**
   * Charges all that the worker will hold for a task to its budget, and returns the size of the
   * output for which the rest has room.
   * @throws {TaskLimitError} the program's memory exceeds the limit, or the whole the budget
   */
  #admit({ module, input }: TaskManifest, memoryBytes: number): number {
    const check = (bytes: number, max: number): number => {
      const got = Math.ceil(bytes / PAGE_BYTES)
      if (got > max) throw new TaskLimitError('memory pages', { got, max })
      return max * PAGE_BYTES - bytes
    }
    check(memoryBytes, this.memoryPagesMax)
    const heldBytes = memoryBytes + MODULE_COPIES * module.sizeBytes + input.sizeBytes
    const restBytes = check(heldBytes, Math.floor(BUDGET_FACTOR * this.memoryPagesMax))
    return Math.min(BLOB_BYTES_MAX, Math.floor(restBytes / OUTPUT_COPIES))
  }

  async #load({ hash, sizeBytes, file }: HeldBlob): Promise<TaskModule | 'command'> {
    if (sizeBytes > MODULE_BYTES_MAX) return 'command'
    const known = this.#modules.use(hash)
    if (known !== undefined) return known
    const bytes = await readFile(file)
    const module = isCommand(bytes) ? 'command' : loadTaskModule(makeDeterministic(bytes))
    this.#modules.put(hash, module, module === 'command' ? 0 : module.byteLength)
    return module
  }

  async #runPlain(
    task: TaskManifest,
    { module, input }: { readonly module: TaskModule; readonly input: HeldBlob },
    runModule: RunModule,
  ): Promise<Uint8Array> {
    const { args, env, files, timeoutMs } = task
    if (args.length + env.length + files.length > 0)
      throw new TaskModuleError('only a WASI program takes arguments, variables and files')
    const outputBytesMax = this.#admit(task, module.memoryPagesMax * PAGE_BYTES)
    const limits = { timeoutMs, outputBytesMax }
    const stdout = await runModule({ module, input: await readFile(input.file), ...limits })
    return await this.#store(task, { exitCode: 0, trap: '', stdout, stderr: NOTHING, files: [] })
  }

  async #runCommand(
    task: TaskManifest,
    blobs: Fetched,
    { outputBytesMax, signal }: { readonly outputBytesMax: number; readonly signal: AbortSignal },
  ): Promise<Uint8Array> {
    const { threads } = this.#deps
    if (threads === undefined) throw new TaskModuleError('this worker has no WASI host')
    const files = []
    for (const [path, { file }] of blobs.files) files.push({ path, bytes: await readFile(file) })
    const { env, memoryBytes: memoryBytesMax, timeoutMs } = task
    const [args, stdin] = [['task', ...task.args], await readFile(blobs.input.file)]
    const limits = { ...LIMITS, memoryBytesMax, outputBytesMax }
    const init = { ...limits, args, env, stdin, files, seed: seedOf(task) }
    const outcome = await threads.run(blobs.module, init, { timeoutMs, signal })
    if (outcome.type === 'exited') return await this.#store(task, outcome)
    if (outcome.type === 'too-long')
      throw new TaskLimitError('output bytes', { got: outcome.outputBytes, max: outputBytesMax })
    const errors = { refused: TaskModuleError, trapped: TaskTrapError, exhausted: TaskCrashedError }
    throw new errors[outcome.type](outcome.why.slice(0, REASON_CHARS_MAX))
  }

  async #store({ source }: TaskManifest, exit: Exit): Promise<Uint8Array> {
    const put = async (bytes: Uint8Array): Promise<BlobName> => {
      using blob = await this.#deps.store.put(source, slicesOf(bytes))
      return nameOf(blob)
    }
    const files = []
    for (const { path, bytes } of exit.files) files.push({ path, ...(await put(bytes)) })
    const stderr = Buffer.from(exit.stderr).toString()
    return encodeResultManifest({ ...exit, stderr, output: await put(exit.stdout), files })
  }
}

function* slicesOf(bytes: Uint8Array): Generator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += SLICE_BYTES) yield bytes.subarray(at, at + SLICE_BYTES)
}
