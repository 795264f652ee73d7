/** The file that lists the snapshots of a volume. */
import { VolumeFormatError } from '../errors.ts'
import type { SnapshotInfo } from './types.ts'

/** The format of a catalog in which no snapshot has a block log, and of any other. */
const FORMAT_CHUNKS = 1
const FORMAT_LOGS = 2

export interface CatalogEntry extends SnapshotInfo {
  /** The number in the names of its files. A later snapshot has a higher one. */
  readonly number: number
  /** True if it was removed, but may still hold data that an older snapshot needs. */
  readonly isRemoved: boolean
  /** True if its layer has a block log. */
  readonly hasLog?: true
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
  const format = catalog.entries.some(({ hasLog }) => hasLog) ? FORMAT_LOGS : FORMAT_CHUNKS
  return Buffer.from(`${JSON.stringify({ format, ...catalog })}\n`)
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
  if (format !== FORMAT_CHUNKS && format !== FORMAT_LOGS)
    throw new VolumeFormatError(
      path,
      `its format is ${format}, not ${FORMAT_CHUNKS} or ${FORMAT_LOGS}`,
    )
  const isEntry = (entry: Partial<CatalogEntry> | null): boolean =>
    isSnapshotName(entry?.name) &&
    typeof entry?.isRemoved === 'boolean' &&
    [entry.number, entry.time, entry.sizeBytes].every(Number.isSafeInteger)
  if (!Array.isArray(entries) || !entries.every(isEntry))
    throw new VolumeFormatError(path, 'it has no valid list of snapshots')
  return { entries, rollback }
}
