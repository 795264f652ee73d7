/** The leases in whose records `@mycelium/storage` and `@mycelium/ram` keep their state. */
const LIBRARY_LEASE_PREFIXES = ['volume/', 'ram/']

/** Returns the library's prefix that a lease name has, if it has one. */
export function libraryPrefixOf(name: string): string | undefined {
  return LIBRARY_LEASE_PREFIXES.find((prefix) => name.startsWith(prefix))
}

/**
 * Checks the name of an acquisition that replaces the record without having read it, as a lock
 * does. That would destroy a volume or a replicated memory.
 *
 * @throws {RangeError} if the name is a library's
 */
export function checkOwnLeaseName(name: string): void {
  const prefix = libraryPrefixOf(name)
  if (prefix === undefined) return
  throw new RangeError(`name must not begin with ${prefix}, which a library uses, got ${name}`)
}
