import { Worker } from 'node:worker_threads'
import { embed } from '@mycelium/interface/embed'
import { guestNice } from '@mycelium/interface/system'
import { TaskCrashedError } from './errors.ts'
import type { ThreadJob, ThreadReply } from './thread-main.ts'

const PROGRAM = embed('./thread-main.ts', import.meta.url)

/**
 * The heap limits of a thread, in MiB. The heap holds only small objects and the engine's data
 * about an instance. Module memory and the input and output bytes are outside it.
 */
const HEAP_OLD_MIB = 32
const HEAP_YOUNG_MIB = 8

/** A thread that runs one task at a time. It has no environment, arguments or standard streams. */
export class TaskThread {
  readonly #worker: Worker
  readonly #ready = Promise.withResolvers<void>()
  readonly #exited = Promise.withResolvers<void>()
  #pending: PromiseWithResolvers<ThreadReply> | undefined
  #fault: Error | undefined
  #isAlive = true

  constructor() {
    this.#worker = new Worker(PROGRAM, {
      eval: true,
      workerData: guestNice(),
      name: 'mycelium-task',
      env: {},
      argv: [],
      execArgv: [],
      stdin: false,
      stdout: true, // not piped to the parent; nothing writes to it
      stderr: true,
      resourceLimits: {
        maxOldGenerationSizeMb: HEAP_OLD_MIB,
        maxYoungGenerationSizeMb: HEAP_YOUNG_MIB,
      },
    })
    this.#worker.on('online', () => this.#ready.resolve())
    this.#worker.on('message', (reply: ThreadReply) => this.#settle(reply))
    this.#worker.on('messageerror', (error) => void this.#fail(error))
    this.#worker.on(
      'error',
      (error) => (this.#fault ??= error instanceof Error ? error : undefined),
    )
    this.#worker.on('exit', (code) => this.#exit(code))
  }

  /** False once the thread can run no more tasks. */
  get isAlive(): boolean {
    return this.#isAlive
  }

  /** Resolves when it has started, also when it then ended at once. */
  get ready(): Promise<void> {
    return this.#ready.promise
  }

  /**
   * Runs one job at a time. Rejects with {@link TaskCrashedError} if the thread exits or is killed.
   */
  async run(job: ThreadJob): Promise<ThreadReply> {
    const pending = Promise.withResolvers<ThreadReply>()
    this.#pending = pending
    if (this.#isAlive) {
      this.#worker.ref()
      this.#worker.postMessage(job)
    } else this.#reject()
    return await pending.promise
  }

  /**
   * Terminates the thread, even in an endless loop, and resolves when it has exited. Idempotent.
   */
  async kill(): Promise<void> {
    this.#isAlive = false
    await this.#worker.terminate()
    await this.#exited.promise
  }

  #settle(reply: ThreadReply): void {
    this.#worker.unref() // an idle thread must not keep the process alive
    this.#pending?.resolve(reply)
    this.#pending = undefined
  }

  async #fail(error: Error): Promise<void> {
    this.#fault ??= error
    await this.kill()
  }

  #exit(code: number): void {
    this.#isAlive = false
    this.#fault ??= new Error(`exit code ${code}`)
    this.#ready.resolve()
    this.#reject()
    this.#exited.resolve()
  }

  #reject(): void {
    const { message } = this.#fault ?? { message: 'it is gone' }
    this.#pending?.reject(new TaskCrashedError(message, { cause: this.#fault }))
    this.#pending = undefined
  }
}
