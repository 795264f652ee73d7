/** Names the system programs that some work needs and this machine lacks, before it begins. */
import { missingPrograms } from '@mycelium/interface/system'
import { NotReadyError } from '../errors.ts'

/**
 * @param packages - the Debian and Ubuntu package of each program, by the program's name
 * @throws {NotReadyError} if any of the programs is not installed
 */
export function requirePrograms(packages: Readonly<Record<string, string>>): void {
  const missing = missingPrograms(packages)
  if (missing) throw new NotReadyError(missing.message, { fix: missing.fix })
}
