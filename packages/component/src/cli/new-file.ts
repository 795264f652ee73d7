import { open, unlink } from 'node:fs/promises'
import { basename, dirname } from 'node:path'
import { ExistsError, UsageError } from '../errors.ts'

/**
 * Writes a new file with mode 0600, and never overwrites one. The directory must exist: if a
 * mistyped one were created, nobody would find the file.
 *
 * @param make - produces the content. It may be slow, so it is called only once the file is open.
 * @param mode - the mode that the file gets once it is written
 * @throws {ExistsError} if the file exists; nothing was changed
 * @throws {UsageError} if the path cannot name a file; nothing was changed
 * @throws the system error, with its code and the path, if writing failed
 */
export async function writeNewFile(
  path: string,
  make: () => Promise<Uint8Array>,
  mode?: number,
): Promise<void> {
  if (path === '') throw new UsageError('the name of the file is empty')
  try {
    await using file = await open(path, 'wx', 0o600)
    try {
      await file.writeFile(await make())
      // By now, the path may name another file.
      if (mode !== undefined) await file.chmod(mode)
      await file.sync()
    } catch (error) {
      await unlink(path)
      throw error
    }
  } catch (cause) {
    throw explained(path, cause)
  }
}

function explained(path: string, cause: unknown): unknown {
  const { code, syscall, message } = cause as NodeJS.ErrnoException
  if (syscall === undefined) return cause
  const isOpening = syscall === 'open'
  if (isOpening && code === 'EEXIST') return new ExistsError(path, { cause })
  if (isOpening && (code === 'ENOENT' || code === 'ENOTDIR')) {
    const [folder, name] = [dirname(path), basename(path)]
    return new UsageError(`there is no directory ${folder} to write ${name} into`, { cause })
  }
  if (isOpening && (code === 'EISDIR' || code === 'ENAMETOOLONG')) {
    return new UsageError(message, { cause })
  }
  const error = new Error(`${path} cannot be written: ${message}`, { cause })
  return Object.assign(error, { code })
}
