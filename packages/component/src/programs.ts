/** Names the system programs that some work needs and this machine lacks, before it begins. */
import { findProgram } from '@mycelium/interface/system'
import { NotReadyError } from './errors.ts'

/** The Debian and Ubuntu package of each program, by the program's name. */
type ProgramPackages = Readonly<Record<string, string>>

/** Describes all programs that are not installed, with one command that installs them. */
export function missingPrograms(
  packages: ProgramPackages,
): { readonly message: string; readonly fix: string } | undefined {
  const names = Object.keys(packages).filter((name) => findProgram(name) === undefined)
  if (names.length === 0) return undefined
  const verb = names.length === 1 ? 'is' : 'are'
  return {
    message: `${names.join(' and ')} ${verb} not installed on this machine`,
    fix: `sudo apt-get install ${[...new Set(names.map((name) => packages[name]))].join(' ')}`,
  }
}

/** @throws {NotReadyError} if any of the programs is not installed */
export function requirePrograms(packages: ProgramPackages): void {
  const missing = missingPrograms(packages)
  if (missing) throw new NotReadyError(missing.message, { fix: missing.fix })
}
