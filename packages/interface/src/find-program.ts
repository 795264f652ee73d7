import { accessSync, constants } from 'node:fs'
import { delimiter, isAbsolute, join } from 'node:path'

/**
 * Returns the path of an installed program. Relative directories are ignored, since they depend on
 * the working directory.
 *
 * @param searchPath - by default `PATH`, and the directories that only root usually has in it
 */
export function findProgram(
  name: string,
  searchPath: string = [process.env['PATH'], '/usr/sbin', '/sbin'].join(delimiter),
): string | undefined {
  const folders = searchPath.split(delimiter).filter(isAbsolute)
  return folders.map((folder) => join(folder, name)).find(isExecutable)
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK)
    return true
  } catch {
    return false
  }
}
