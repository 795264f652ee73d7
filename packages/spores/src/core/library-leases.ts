/** The leases in whose records `@mycelium/storage` and `@mycelium/ram` keep their state. */
const LIBRARY_LEASE_PREFIXES = ['volume/', 'ram/']

/** Returns the library's prefix that a lease name has, if it has one. */
export function libraryPrefixOf(name: string): string | undefined {
  return LIBRARY_LEASE_PREFIXES.find((prefix) => name.startsWith(prefix))
}
