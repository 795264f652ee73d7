/** Reads the files that `--copy` names. */
import { readdir, stat } from 'node:fs/promises'
import { basename, join, posix, resolve } from 'node:path'
import { UsageError } from '@mycelium/component'
import { readBounded } from '@mycelium/component/cli'
import { messageOf } from '@mycelium/interface/errors'

/** A file with which a program starts, or a directory if it has no bytes. */
export interface CopiedFile {
  readonly path: string
  readonly bytes?: Uint8Array
}

/**
 * Reads each `PATH` or `PATH:/TARGET`. Symbolic links are followed, and a later file replaces an
 * earlier one.
 *
 * @throws {UsageError} if one cannot be read, or they are too many or too large
 */
export async function readCopies(
  copies: readonly string[],
  { filesMax, bytesMax }: { readonly filesMax: number; readonly bytesMax: number },
): Promise<CopiedFile[]> {
  const files = new Map<string, CopiedFile>()
  let totalBytes = 0
  const add = async (source: string, path: string): Promise<void> => {
    const found = await stat(source)
    if (found.isFile()) totalBytes += found.size
    if (files.size >= filesMax || totalBytes > bytesMax) {
      throw new Error(
        `a program starts with at most ${filesMax} files and ${bytesMax / 2 ** 20} MiB`,
      )
    }
    if (found.isDirectory()) {
      if (path !== '/') files.set(posix.resolve(path), { path: posix.resolve(path) })
      for (const name of await readdir(source))
        await add(join(source, name), posix.join(path, name))
    } else if (found.isFile()) {
      const known = files.get(path)
      const isDirectory = path.endsWith('/') || path === '/tmp' || (known && !known.bytes)
      const target = isDirectory ? posix.join(path, basename(source)) : path
      const bytes = await readBounded({
        file: source,
        what: 'a file',
        bytesMax,
      })
      files.set(target, { path: target, bytes })
    } else throw new Error(`${source} is neither a file nor a directory`)
  }
  for (const copy of copies) {
    const [, source = copy, target = `/${basename(resolve(copy))}`] =
      /^(.+):(\/.*)$/s.exec(copy) ?? []
    try {
      await add(resolve(source), posix.normalize(target))
    } catch (cause) {
      throw new UsageError(`--copy ${copy}: ${messageOf(cause)}`, { cause })
    }
  }
  return [...files.values()]
}
