import { mkdir } from 'node:fs/promises'

/**
 * Creates a directory and its missing parents. On a full or read-only disk it rejects with that
 * error, where Node's recursive `mkdir` reports ENOENT.
 *
 * @param mode - the mode of each new directory
 * @returns the first directory created, if any
 */
export async function makeFolders(path: string, mode = 0o700): Promise<string | undefined> {
  try {
    return await mkdir(path, { recursive: true, mode })
  } catch (error) {
    const { code, path: missing = path } = error as NodeJS.ErrnoException
    if (code !== 'ENOENT') throw error
    await mkdir(missing, { mode })
    await mkdir(path, { recursive: true, mode })
    return missing
  }
}
