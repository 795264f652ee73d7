/** Finds the versions of the system libraries that a compiled file needs. */
import { readFileSync } from 'node:fs'

/**
 * The newest library versions that a published file may need. The oldest supported systems are
 * Debian 12 (glibc 2.36, GCC 12's libstdc++: GLIBCXX_3.4.30, CXXABI_1.3.13) and Ubuntu 24.04 (newer
 * in all). The limit for glibc is lower than both: it is what Debian 12's compiler binds by default
 * (`pthread_create` is GLIBC_2.34). Addons therefore avoid -static-libstdc++ and -static-libgcc,
 * which on Debian 12 need glibc 2.36.
 */
const FLOOR: Readonly<Record<string, string>> = {
  GLIBC: '2.34',
  GLIBCXX: '3.4.30',
  CXXABI: '1.3.13',
}

/** Returns the newest symbol version that `file` references, for each library. */
export function newestSymbols(file: string): ReadonlyMap<string, string> {
  const newest = new Map<string, string>()
  const names = readFileSync(file, 'latin1').matchAll(/\b(GLIBC|GLIBCXX|CXXABI)_(\d[\d.]*)\0/g)
  for (const [, library = '', version = ''] of names) {
    const known = newest.get(library)
    if (known === undefined || isNewer(version, known)) newest.set(library, version)
  }
  return newest
}

/** Returns a message for each library whose required version exceeds {@link FLOOR}. */
export function aboveFloor(symbols: ReadonlyMap<string, string>): string[] {
  return [...symbols]
    .filter(([library, version]) => isNewer(version, FLOOR[library] ?? '0'))
    .map(([library, version]) => `${library} ${version} is above the floor ${FLOOR[library]}`)
}

/** True if `version` is newer than `other`. Both are dotted numbers. */
export function isNewer(version: string, other: string): boolean {
  return version.localeCompare(other, 'en', { numeric: true }) > 0
}
