/** The child process that accesses the directory of a witness. */
import fs from 'node:fs'
import { promisify } from 'node:util'

/** The calls that it offers: `node:fs` functions, `part` and `files`. */
export interface Calls {
  open(path: string, flags: number): number
  close(descriptor: number): void
  fstat(descriptor: number): { readonly mode: number }
  fsync(descriptor: number): void
  mkdir(path: string, mode: number): unknown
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

export type Request = readonly [id: number, name: keyof Calls, args: readonly unknown[]]
export type Response = readonly [id: number, errorCode: string | undefined, value?: unknown]

type Call<Name extends keyof Calls> = (
  ...args: Parameters<Calls[Name]>
) => Promise<ReturnType<Calls[Name]>>

const calls: { readonly [Name in keyof Calls]: Call<Name> } = {
  ...fs.promises,
  // These work with plain descriptors, which a message can carry.
  ...{ open: promisify(fs.open), close: promisify(fs.close) },
  ...{ fstat: promisify(fs.fstat), fsync: promisify(fs.fsync) },
  part: async (path, offset, length) => {
    const range = { start: offset || undefined, end: offset + length - 1 }
    return Buffer.concat(await fs.createReadStream(path, range).toArray())
  },
  files: async (path) => {
    const entries = await fs.promises.readdir(path, { withFileTypes: true })
    return entries.filter((entry) => !entry.isDirectory()).map(({ name }) => name)
  },
}

const respond = (...response: Response): unknown => process.send?.(response)
/** A normal exit would wait for stuck threads. */
const end = (): unknown => process.kill(process.pid, 'SIGKILL')

process.umask(0)
process.on('disconnect', end).on('uncaughtException', end)
process.on('message', ([id, name, args]: Request) => {
  const result = Reflect.apply(calls[name], undefined, args) as Promise<unknown>
  result.then(
    (value) => respond(id, undefined, value),
    (error: NodeJS.ErrnoException) => respond(id, String(error.code)),
  )
})
