import { type ChildProcess, spawn } from 'node:child_process'
import { embed } from '@mycelium/interface/embed'
import type { Calls, Request, Response } from './file-main.ts'

/** This first line names the process for those who find it stuck in `ps`. */
const TITLE = '// accesses the directory of a witness\n'
const PROGRAM = TITLE + embed('./file-main.ts', import.meta.url)

/**
 * Runs file system calls in a child process. A hung mount blocks a thread, and Node has only four.
 */
export class FileProcess {
  readonly #child: ChildProcess
  readonly #waiting = new Map<number, PromiseWithResolvers<unknown>>()
  #lastId = 0
  #end: Error | undefined

  constructor() {
    this.#child = spawn(process.execPath, ['--eval', PROGRAM], {
      cwd: '/',
      env: { UV_THREADPOOL_SIZE: '16' },
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
      serialization: 'advanced',
    })
    this.#child.on('error', (error) => this.kill(error))
    this.#child.on('exit', () => this.kill())
    this.#child.on('message', (message) => {
      const [id, code, value] = message as Response
      const waiting = this.#waiting.get(id)
      this.#waiting.delete(id)
      if (code) waiting?.reject(Object.assign(new Error(code), { code }))
      else waiting?.resolve(value)
    })
    this.#child.unref()
    this.#child.channel?.unref()
  }

  get takesCalls(): boolean {
    return this.#end === undefined
  }

  get exists(): boolean {
    const { pid, exitCode, signalCode } = this.#child
    return pid !== undefined && exitCode === null && signalCode === null
  }

  /** Makes a call in the child. Errors carry the system's `code`. */
  async call<Name extends keyof Calls>(
    name: Name,
    ...args: Parameters<Calls[Name]>
  ): Promise<ReturnType<Calls[Name]>> {
    if (this.#end !== undefined) throw this.#end
    const waiting = Promise.withResolvers<unknown>()
    this.#waiting.set(++this.#lastId, waiting)
    if (this.#child.connected) this.#child.send([this.#lastId, name, args] satisfies Request)
    return (await waiting.promise) as ReturnType<Calls[Name]>
  }

  kill(cause?: Error): void {
    if (this.#end !== undefined) return
    this.#end = new Error(`the process that accesses it has ended`, { cause })
    if (this.exists) this.#child.kill('SIGKILL')
    for (const { reject } of this.#waiting.values()) reject(this.#end)
    this.#waiting.clear()
  }
}
