/**
 * Copies files into the daemon's incoming directory, because the daemon may not be able to read the
 * originals.
 */
import { randomUUID } from 'node:crypto'
import { constants, createReadStream } from 'node:fs'
import { access, copyFile, rm, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { addAbortSignal } from 'node:stream'
import { codeOf, NotReadyError, UsageError } from '@mycelium/component'
import { makeFolders } from '@mycelium/disk'
import { copySparse, listImageFolder, writeSparse } from '@mycelium/images'
import { incomingFolder } from '../folders.ts'

/**
 * The most that is read from a pipe, which could be endless. It equals a node's total image quota.
 */
export const PIPED_BYTES_MAX: number = 64 * 2 ** 30

export interface Incoming extends AsyncDisposable {
  /** Reserves an unused path. The daemon knows it by `name`. */
  reserve(): { readonly name: string; readonly path: string }
  /**
   * Copies a file in.
   * @param file - a file, a pipe, a container's directory, or `-` for standard input
   * @returns the name of the copy
   */
  take(file: string): Promise<string>
}

export async function openIncoming(dataFolder: string, signal: AbortSignal): Promise<Incoming> {
  const folder = incomingFolder(dataFolder)
  await makeFolders(folder)
  const names: string[] = []
  const reserve: Incoming['reserve'] = () => {
    const name = randomUUID()
    names.push(name)
    return { name, path: join(folder, name) }
  }
  return {
    reserve,
    take: async (file) => {
      const { name, path } = reserve()
      await copy({ from: file, to: path }, signal).catch((cause: unknown) => {
        signal.throwIfAborted()
        const code = codeOf(cause)
        if (!/^E[A-Z]+$/.test(code)) throw cause
        const why = code === 'ENOSPC' ? 'its disk is full' : code
        throw new NotReadyError(`${file} cannot be copied to ${folder}: ${why}`, { cause })
      })
      return name
    },
    [Symbol.asyncDispose]: async () => {
      // Remove the files that no daemon has consumed.
      for (const name of names) await rm(join(folder, name), { recursive: true, force: true })
    },
  }
}

async function copy(
  { from, to }: { readonly from: string; readonly to: string },
  signal: AbortSignal,
): Promise<void> {
  const write = (chunks: AsyncIterable<Buffer>): Promise<void> => writeSparse(to, bounded(chunks))
  if (from === '-') {
    if (process.stdin.isTTY) throw new UsageError('- is standard input, and that is a terminal')
    await write(addAbortSignal(signal, process.stdin))
    return
  }
  await access(from, constants.R_OK).catch((cause: unknown) => {
    throw new UsageError(`${from} cannot be read: ${codeOf(cause)}`, { cause })
  })
  const found = await stat(from)
  if (found.isFile()) await copySparse({ from, to }, { signal })
  else if (found.isFIFO()) {
    await write(createReadStream(from, { signal }))
  } else if (found.isDirectory()) {
    for (const name of await listImageFolder(from)) {
      signal.throwIfAborted()
      await makeFolders(dirname(join(to, name)), 0o777)
      await copyFile(join(from, name), join(to, name), constants.COPYFILE_FICLONE)
    }
  } else throw new UsageError(`${from} is not a file, a directory or a pipe`)
}

async function* bounded(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let bytes = 0
  for await (const chunk of chunks) {
    bytes += chunk.length
    if (bytes > PIPED_BYTES_MAX)
      throw new UsageError(`the pipe gives more than ${PIPED_BYTES_MAX} bytes`)
    yield chunk
  }
}
