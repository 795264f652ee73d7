import { open, unlink } from 'node:fs/promises'
import { basename, dirname } from 'node:path'
import { ExistsError, UsageError } from '../errors.ts'

/**
 * Writes a file that must not take the place of another, 0600, into a folder that is there: one
 * that is made for a name with a mistake in it is found by nobody.
 *
 * @param make - called when the file can be written: to make its bytes may take long
 * @throws {ExistsError} nothing was changed
 * @throws {UsageError} there can be no file of this name; nothing was changed
 * @throws the error of the system, with its code, and the name: it could not be written there
 */
export async function writeNewFile(path: string, make: () => Promise<Uint8Array>): Promise<void> {
  if (path === '') throw new UsageError('the name of the file is empty')
  try {
    await using file = await open(path, 'wx', 0o600)
    try {
      await file.writeFile(await make())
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
    return new UsageError(`there is no folder ${folder} to write ${name} into`, { cause })
  }
  if (isOpening && (code === 'EISDIR' || code === 'ENAMETOOLONG')) {
    return new UsageError(message, { cause })
  }
  const error = new Error(`${path} cannot be written: ${message}`, { cause })
  return Object.assign(error, { code })
}
