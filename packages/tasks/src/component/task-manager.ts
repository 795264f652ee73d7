import { join } from 'node:path'
import type { Links, NodeContext, Offer, StateService, Trust } from '@mycelium/component'
import { BlobStore } from '../by-hash/blob-store.ts'
import { BlobFetcher, serveBlobs } from '../by-hash/blob-transfer.ts'
import { CommandThreads } from '../by-hash/command-threads.ts'
import { ManifestRunner } from '../by-hash/manifest-runner.ts'
import type { WasiHostLoader } from '../by-hash/wasi-host.ts'
import { LIARS_MAX } from '../constants.ts'
import type { Capability } from '../core/dispatch-types.ts'
import { acceptFirst, type ResultVerifier } from '../result-verifier.ts'
import { createSharedRunner } from '../task-runner.ts'
import { serveTasks } from '../task-service.ts'
import { asFailure, computeWith, MANIFEST_PROGRAM } from '../verified-task.ts'
import type { WorkerTrust } from '../worker-trust.ts'
import { TASK_SECONDS_MAX } from './commands.ts'
import { ExcludedWorkers } from './excluded-workers.ts'
import type { NodeVerifier } from './node-verifier.ts'
import { BLOB_CHANNELS } from './peer-rpc.ts'

/** The service name under which nodes that offer CPU time are registered. */
export const WORKER_SERVICE = 'mycelium-tasks'
/** The versions of verified tasks and of tasks by hash that this node lists in its offer. */
export const FEATURES = { verifies: '1', manifests: '1' } as const
/** The prefix of the purpose of every task channel. */
export const PREFIX = 'tasks/'
/** The limit of all blobs on a node. One owner's half holds two tasks of the largest size. */
const BLOBS_BYTES_MAX = 2 ** 32

export type TaskManagerDeps = NodeContext & Links & StateService

export interface TaskManagerInit {
  /** The number of threads that run tasks for other nodes. 0 disables them. */
  readonly taskThreads: number
  /** The limit of the memory and files of one task by hash. */
  readonly taskMemoryMebibytes: number
  /** The capabilities that this node offers, such as `ffmpeg@6`. */
  readonly taskCapabilities: readonly string[]
  readonly loadHost?: WasiHostLoader | undefined
}

/** Owns a daemon's task runner, task service, blobs, verifier and list of excluded workers. */
export class TaskManager implements AsyncDisposable {
  readonly deps: TaskManagerDeps
  readonly #init: TaskManagerInit
  readonly #ends = new AsyncDisposableStack()
  readonly blobs: BlobStore
  readonly fetcher: BlobFetcher
  readonly excluded: ExcludedWorkers
  readonly trust: WorkerTrust = {
    standingOf: (node) =>
      this.excluded.has(node) ? { rank: 'barred' } : this.deps.trust.standingOf(node),
  }
  #verifier: Promise<NodeVerifier> | undefined

  constructor(deps: TaskManagerDeps, init: TaskManagerInit) {
    this.deps = deps
    this.#init = init
    this.excluded = new ExcludedWorkers(deps)
    const folder = join(deps.folder, 'blobs')
    this.blobs = this.#ends.use(new BlobStore(deps, { folder, bytesMax: BLOBS_BYTES_MAX }))
    this.fetcher = this.#ends.use(new BlobFetcher({ ...deps, store: this.blobs }))
  }

  async start(): Promise<void> {
    await this.excluded.load()
    const stopped = new AbortController()
    const { deps, blobs } = this
    const serving = BLOB_CHANNELS.serve(deps, (one) => serveBlobs(blobs, one), stopped.signal)
    this.#ends.defer(() => (stopped.abort(), serving))
    if (this.#init.taskThreads > 0) await this.#startWorker()
  }

  async #startWorker(): Promise<void> {
    const { clock, channels } = this.deps
    const { taskThreads: threadsMax, taskMemoryMebibytes, taskCapabilities, loadHost } = this.#init
    const threads = this.#ends.use(loadHost && new CommandThreads(clock, loadHost))
    const runner = this.#ends.use(
      createSharedRunner({ clock }, { threadsMax, timeoutMsMax: TASK_SECONDS_MAX * 1_000 }),
    )
    const manifests = new ManifestRunner(
      { runner, threads, store: this.blobs, fetcher: this.fetcher },
      { memoryBytesMax: taskMemoryMebibytes * 2 ** 20 },
    )
    const capabilities = taskCapabilities.map(capabilityOf)
    this.#ends.use(
      serveTasks({ runner, manifests, channels: channels.accept(PREFIX) }, { capabilities }),
    )
    const computeWhole = computeWith(runner)
    this.#verifier = this.#startVerifier(async (task, options) => {
      if (task.program !== MANIFEST_PROGRAM) return await computeWhole(task, options)
      return await manifests.run(task.input, options).catch((error: unknown) => {
        throw asFailure(error)
      })
    })
    await this.#verifier
  }

  async #startVerifier(compute?: Trust['compute']): Promise<NodeVerifier> {
    const { NodeVerifier } = await import('./node-verifier.ts')
    const verifier = this.#ends.use(new NodeVerifier(this.deps, compute))
    await verifier.start()
    return verifier
  }

  isBusy(): boolean {
    return this.#init.taskThreads > 0
  }

  offers(): readonly Offer[] {
    if (!this.isBusy() || this.deps.workload?.takesWork() === false) return []
    const details = { verifies: [FEATURES.verifies], manifests: [FEATURES.manifests] }
    return [{ service: WORKER_SERVICE, details }]
  }

  /** Returns how many faulty workers a task must tolerate, by its request and by the policy. */
  liarsMaxOf(requested: number): number {
    const decided = Number(this.deps.trust.policy('tasks.liars') ?? 0)
    return Math.min(Math.max(requested, decided), LIARS_MAX)
  }

  /** Returns a verifier that tolerates this many faulty workers. It is started at first use. */
  async verifierFor(liarsMax: number): Promise<ResultVerifier> {
    if (liarsMax === 0) return acceptFirst
    return (await (this.#verifier ??= this.#startVerifier())).tolerating(liarsMax, this.excluded)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#ends.disposeAsync()
  }
}

/** Parses a capability such as `ffmpeg@6`. */
export function capabilityOf(text: string): Capability {
  const [name = '', version = '0'] = text.split('@')
  return { name, version: Number(version) }
}
