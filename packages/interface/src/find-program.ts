import { accessSync, constants } from 'node:fs'
import { delimiter, isAbsolute, join } from 'node:path'

/**
 * Returns the directories of a search path. Relative ones are left out, since they depend on the
 * working directory.
 *
 * @param searchPath - by default `PATH`, and the directories that only root usually has in it
 */
export function programDirectories(
  searchPath: string = [process.env['PATH'] ?? '/usr/bin:/bin', '/usr/sbin', '/sbin'].join(
    delimiter,
  ),
): string[] {
  return searchPath.split(delimiter).filter(isAbsolute)
}

/** Returns the path of a program that is installed in one of the {@link programDirectories}. */
export function findProgram(name: string, searchPath?: string): string | undefined {
  return programDirectories(searchPath)
    .map((folder) => join(folder, name))
    .find(isExecutable)
}

/**
 * Describes all programs that are not installed, with one command that installs them.
 *
 * @param packages - the Debian and Ubuntu package of each program, by the program's name
 */
export function missingPrograms(
  packages: Readonly<Record<string, string>>,
): { readonly message: string; readonly fix: string } | undefined {
  const names = Object.keys(packages).filter((name) => findProgram(name) === undefined)
  if (names.length === 0) return undefined
  const verb = names.length === 1 ? 'is' : 'are'
  return {
    message: `${names.join(' and ')} ${verb} not installed on this machine`,
    fix: `sudo apt-get install ${[...new Set(names.map((name) => packages[name]))].join(' ')}`,
  }
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK)
    return true
  } catch {
    return false
  }
}
