/** The file that lists the snapshots of a volume. */
import { VolumeFormatError } from '../errors.ts'
import type { SnapshotInfo } from './types.ts'

const FORMAT = 1

export interface CatalogEntry extends SnapshotInfo {
  /** The number in the names of its files. A later snapshot has a higher one. */
  readonly number: number
  /** True if it was removed, but may still hold data that an older snapshot needs. */
  readonly isRemoved: boolean
}

export interface Catalog {
  /** The snapshots, oldest first. */
  readonly entries: readonly CatalogEntry[]
  /** The number of the snapshot to which an unfinished rollback leads. */
  readonly rollback?: number | undefined
}

export const isSnapshotName = (name: unknown): boolean =>
  typeof name === 'string' && /^[\w.-]{1,64}$/.test(name)

export function encodeCatalog(catalog: Catalog): Uint8Array {
  return Buffer.from(`${JSON.stringify({ format: FORMAT, ...catalog })}\n`)
}

/** @throws {VolumeFormatError} `ERR_VOLUME_FORMAT` */
export function decodeCatalog(path: string, bytes: Uint8Array): Catalog {
  let found: (Partial<Catalog> & { readonly format?: unknown }) | null
  try {
    found = JSON.parse(Buffer.from(bytes).toString()) as typeof found
  } catch (cause) {
    throw new VolumeFormatError(path, 'it is not JSON', { cause })
  }
  const { format, entries, rollback } = found ?? {}
  if (format !== FORMAT) throw new VolumeFormatError(path, `its format is ${format}, not ${FORMAT}`)
  const isEntry = (entry: Partial<CatalogEntry> | null): boolean =>
    isSnapshotName(entry?.name) &&
    typeof entry?.isRemoved === 'boolean' &&
    [entry.number, entry.time, entry.sizeBytes].every(Number.isSafeInteger)
  if (!Array.isArray(entries) || !entries.every(isEntry))
    throw new VolumeFormatError(path, 'it has no valid list of snapshots')
  return { entries, rollback }
}
