import { type ChildProcess, spawn } from 'node:child_process'
import type { Socket } from 'node:net'
import { join } from 'node:path'
import { CallClient, type CallMessage, NotReadyError, serveCalls } from '@mycelium/component'
import type { BlockVolume } from '@mycelium/interface'
import { type DiskRequest, performDiskRequest } from '@mycelium/storage/component'
import type { Progress } from '../../types.ts'
import type { Access } from '../access.ts'
import { tunnelTo } from '../bridge-target.ts'
import type { Context } from '../context.ts'
import { socketPipe } from '../pipes.ts'
import {
  type DaemonRequest,
  type ReadRequest,
  WORKER_FDS,
  type WorkerRequests,
} from './requests.ts'

/** How long a worker has to remove its lock from the target before it is killed. */
const STOP_MS_MAX = 10_000
/** How much of the worker's last output is kept, for the error if it dies. */
const OUTPUT_CHARS_MAX = 500

interface Transfer {
  readonly disk?: BlockVolume
  readonly onProgress: (progress: Progress) => void
}

type WithTransfer = 'save' | 'restore' | 'verify'

/** An open repository, whose work a child process does. Aborting `signal` ends all of it. */
export class RepositoryWorker implements AsyncDisposable {
  readonly #child: ChildProcess
  readonly #client: CallClient
  readonly #signal: AbortSignal
  readonly #transfers = new Map<number, Transfer>()
  /** Resolves with its exit code or signal, once it has ended and its requests are answered. */
  readonly #ended: Promise<string>
  #lastTransfer = 0
  #output = ''

  /** Rejects like `openRepository`, or like `createRepository` with `create`. */
  static async open(
    context: Pick<Context, 'folder' | 'call'>,
    access: Access & { readonly create?: boolean; readonly isKnownToWork?: boolean },
    signal: AbortSignal,
  ): Promise<RepositoryWorker> {
    const tunnel = await tunnelTo(context, access.url, { signal })
    const worker = new RepositoryWorker(signal)
    try {
      await worker.ask('open', {
        create: false,
        ...access,
        ...tunnel,
        cacheFolder: join(context.folder, 'restic-cache'),
      })
      return worker
    } catch (error) {
      await worker[Symbol.asyncDispose]()
      throw error
    }
  }

  private constructor(signal: AbortSignal) {
    const args = [...process.execArgv, process.argv[1] ?? '', 'internal', 'backup-worker']
    const child = spawn(process.execPath, args, {
      cwd: '/',
      stdio: ['ignore', 'ignore', 'pipe', 'pipe', 'pipe'],
    })
    const pipeAt = (fd: number) => socketPipe(child.stdio[fd] as Socket)
    child.stderr?.on(
      'data',
      (text) => (this.#output = `${this.#output}${text}`.slice(-OUTPUT_CHARS_MAX)),
    )
    const exit = new Promise<string>((resolve) => {
      child.once('error', ({ message }) => resolve(message))
      child.once('exit', (code, killedBy) => resolve(killedBy ?? `exit code ${code}`))
    })
    const serving = serveCalls(pipeAt(WORKER_FDS.asks), (request, gone) =>
      this.#serve(request, gone),
    )
    this.#child = child
    this.#client = new CallClient(pipeAt(WORKER_FDS.serves))
    this.#signal = signal
    this.#ended = serving.then(() => exit)
  }

  /** True once the process has died or was disposed of. */
  get hasEnded(): boolean {
    return this.#client.ended.aborted
  }

  async ask<Type extends keyof WorkerRequests>(
    type: Type,
    input: WorkerRequests[Type][0],
  ): Promise<WorkerRequests[Type][1]> {
    return (await this.#call({ ...input, type })).value as WorkerRequests[Type][1]
  }

  /** Like {@link ask}, for a request that uses a disk or reports progress. */
  async transfer<Type extends WithTransfer>(
    type: Type,
    input: Omit<WorkerRequests[Type][0], 'transfer'>,
    local: Transfer,
  ): Promise<WorkerRequests[Type][1]> {
    const transfer = ++this.#lastTransfer
    this.#transfers.set(transfer, local)
    try {
      return await this.ask(type, { ...input, transfer } as WorkerRequests[Type][0])
    } finally {
      this.#transfers.delete(transfer)
    }
  }

  read(id: string, request: DiskRequest): Promise<CallMessage> {
    return this.#call({ type: 'read', id, request } satisfies ReadRequest)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#client[Symbol.dispose]()
    const late = setTimeout(() => this.#child.kill('SIGKILL'), STOP_MS_MAX)
    await this.#ended
    clearTimeout(late)
  }

  async #call(value: object): Promise<CallMessage> {
    try {
      return await this.#client.call({ value }, { signal: this.#signal })
    } catch (cause) {
      if (this.#signal.aborted || !this.#client.ended.aborted) throw cause
      await this[Symbol.asyncDispose]()
      const why = [await this.#ended, this.#output.trim()].filter(Boolean).join(': ')
      throw new NotReadyError(`the backup process has ended (${why})`, { cause })
    }
  }

  async #serve(
    { value, bytes }: Required<CallMessage>,
    signal: AbortSignal,
  ): Promise<CallMessage | void> {
    const asked = value as DaemonRequest
    const { disk, onProgress } = this.#transfers.get(asked.transfer) ?? {}
    if ('progress' in asked) return onProgress?.(asked.progress)
    if (disk === undefined) throw new NotReadyError('that transfer has ended')
    return await performDiskRequest(disk, asked.request, { bytes, signal })
  }
}
