import { spawn } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'

/** The calls that the child process offers: `node:fs` functions, `part` and `files`. */
interface Calls {
  open(path: string, flags: number): number
  close(descriptor: number): void
  fstat(descriptor: number): { readonly mode: number }
  fsync(descriptor: number): void
  mkdir(path: string, mode: number): void
  readlink(path: string): string
  rename(from: string, to: string): void
  rm(path: string, options: { recursive: true; force: true }): void
  rmdir(path: string): void
  unlink(path: string): void
  writeFile(path: string, data: Uint8Array, options: { mode: number; flush: true }): void
  /** Reads a range of a file, or as much of it as exists. */
  part(path: string, offset: number, length: number): Uint8Array
  /** Lists the entries of a directory that are not directories. */
  files(path: string): string[]
}

/**
 * The child's program. It is a string because a bundle has no separate files, and a bundler
 * rewrites functions. It kills itself when its parent is gone, since a normal exit would wait for
 * stuck threads.
 */
const PROGRAM = `// accesses the directory of a witness
const fs = require('node:fs')
const part = (path, at, length, done) =>
  fs.createReadStream(path, { start: at || undefined, end: at + length - 1 }).toArray()
    .then((parts) => done(null, Buffer.concat(parts)), done)
const files = (path, done) =>
  fs.promises.readdir(path, { withFileTypes: true })
    .then((all) => done(null, all.filter((one) => !one.isDirectory()).map((one) => one.name)), done)
const end = () => process.kill(process.pid, 'SIGKILL')
process.umask(0)
process.on('disconnect', end).on('uncaughtException', end).on('message', ([id, name, args]) => {
  const call = { part, files }[name] ?? fs[name]
  call(...args, (error, value) => process.send([id, error && String(error.code), value]))
})`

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
      const [id, code, value] = message as [number, string | null | undefined, unknown]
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
    if (this.#child.connected) this.#child.send([this.#lastId, name, args])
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
