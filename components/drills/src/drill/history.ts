import { once } from 'node:events'
import { createWriteStream } from 'node:fs'
import { finished } from 'node:stream/promises'
import { ExistsError } from '@mycelium/component'
import type { ClientCall } from './state-clients.ts'

/** The calls that a drill's clients made. Disposing waits until all are written to the file. */
export interface History extends AsyncDisposable {
  readonly counts: { readonly writes: number; readonly reads: number; readonly unknown: number }
  add(call: ClientCall): void
}

/** @param path - a new file for JSON lines. Without one, calls are only counted. */
export async function openHistory(path: string | undefined): Promise<History> {
  const file = path === undefined ? undefined : await createFile(path)
  const counts = { writes: 0, reads: 0, unknown: 0 }
  return {
    counts,
    add: (call) => {
      file?.write(`${JSON.stringify(call)}\n`)
      if (call.output === undefined) counts.unknown++
      else if (call.kind === 'get') counts.reads++
      else counts.writes++
    },
    [Symbol.asyncDispose]: async () => {
      if (file) await finished(file.end())
    },
  }
}

async function createFile(path: string) {
  const stream = createWriteStream(path, { flags: 'wx', mode: 0o600 })
  await once(stream, 'open').catch((cause: NodeJS.ErrnoException) => {
    throw cause.code === 'EEXIST' ? new ExistsError(path, { cause }) : cause
  })
  return stream.on('error', () => {}) // `finished` reports it.
}
