import { PlaceChangedError } from '@mycelium/interface'
import type { PlaceFile } from '@mycelium/interface'

export function isSame(known: Uint8Array, found: Uint8Array | undefined): boolean {
  return found !== undefined && Buffer.compare(known, found) === 0
}

/**
 * Checks that known files are unchanged.
 *
 * @throws {PlaceChangedError} for the first file of `beside` that is missing or differs
 */
export async function checkKnown(
  url: string,
  beside: readonly PlaceFile[],
  read: (path: string) => Promise<Uint8Array | undefined>,
): Promise<void> {
  const found = await Promise.all(beside.map(({ path }) => read(path)))
  const changed = beside.find(({ data }, at) => !isSame(data, found[at]))
  if (changed !== undefined) throw new PlaceChangedError(url, changed.path)
}
