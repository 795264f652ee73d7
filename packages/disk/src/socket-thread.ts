/**
 * Unix sockets whose system calls run on a worker thread. Node binds, connects and unlinks a socket
 * on the calling thread, so a socket on a hung disk would stop the event loop, and with it the
 * renewal of leases.
 */
import { Worker } from 'node:worker_threads'
import { embed } from '@mycelium/interface/embed'
import type { Reply, Request } from './socket-main.ts'

const PROGRAM = embed('./socket-main.ts', import.meta.url)

/** The threads of this process. One costs about 10 MiB, so the locks on one device share it. */
const threads = new Set<SocketThread>()

/** A thread that serves one device at a time, so that a hung disk delays only its own locks. */
export class SocketThread implements Disposable {
  readonly #worker: Worker
  readonly #pending = new Map<number, PromiseWithResolvers<number>>()
  #device = 0n
  #users = 0
  #nextId = 0
  #failure: Error | undefined

  /** Returns the thread for a device. Each caller disposes of it once. */
  static for(device: bigint): SocketThread {
    const thread =
      [...threads].find((one) => one.#users > 0 && one.#device === device) ??
      [...threads].find((one) => one.#users === 0) ??
      new SocketThread()
    thread.#device = device
    thread.#users++
    return thread
  }

  private constructor() {
    // The thread must not load the program's preloaded modules, or open its standard streams.
    const isolated = { execArgv: [], env: {}, stdout: true, stderr: true }
    this.#worker = new Worker(PROGRAM, { eval: true, ...isolated })
    this.#worker.on('message', (reply: Reply) => this.#settle(reply))
    this.#worker.on('error', (error: Error) => {
      threads.delete(this)
      this.#failure = error
      for (const { reject } of this.#pending.values()) reject(error)
    })
    this.#worker.unref()
    threads.add(this)
  }

  /** Creates a listening socket, and returns the function that closes it. */
  async listen(path: string): Promise<() => Promise<void>> {
    const id = await this.#call({ type: 'listen', path })
    return async () => void (await this.#call({ type: 'close', server: id }))
  }

  /** Connects to a socket and disconnects again. Rejects with the system's error. */
  async connect(path: string): Promise<void> {
    await this.#call({ type: 'connect', path })
  }

  [Symbol.dispose](): void {
    this.#users--
  }

  async #call(request: Request): Promise<number> {
    if (this.#failure !== undefined) throw this.#failure
    const [id, call] = [this.#nextId++, Promise.withResolvers<number>()]
    this.#pending.set(id, call)
    this.#worker.ref()
    this.#worker.postMessage([id, request])
    return await call.promise
  }

  #settle({ id, error, fields }: Reply): void {
    const call = this.#pending.get(id)
    this.#pending.delete(id)
    if (this.#pending.size === 0) this.#worker.unref()
    if (error === undefined) call?.resolve(id)
    else call?.reject(Object.assign(new Error(error.message), fields))
  }
}
