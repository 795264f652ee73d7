/** Lists and loads backups. Each is a restic snapshot with our tag, and its name as the host. */
import type { AbortOptions } from '@mycelium/interface'
import { checkType } from '@mycelium/interface/arguments'
import type { BlobIndex, BlobType } from './blob-index.ts'
import { FORMAT_TAG } from './constants.ts'
import { decodeTree, type DiskTree, MISSING } from './disk-tree.ts'
import { checkPresent, readDocument, readDocuments, type Unlocked } from './documents.ts'
import { BackupDamagedError, BackupFormatError } from './errors.ts'
import { readBlobs } from './pack-reader.ts'
import { isId } from './target.ts'
import type { BackupInfo, Repository } from './types.ts'

/** The content of a snapshot file, with restic's field names. */
export interface Snapshot {
  readonly time: string
  readonly parent?: string
  readonly tree: string
  readonly paths: readonly string[]
  readonly hostname?: string
  readonly tags?: readonly string[]
}

export function infoOf(id: string, { hostname = '', time }: Snapshot): BackupInfo {
  return { id, name: hostname, time: Date.parse(time) }
}

/** Backups of later formats are listed too, so that they never seem to be gone. */
const isBackup = ({ tags = [] }: Snapshot): boolean =>
  tags.some((tag) => /^mycelium-disk-\d+$/.test(tag))

export async function listBackups(
  repository: Unlocked,
  options: AbortOptions,
): ReturnType<Repository['list']> {
  const backups: BackupInfo[] = []
  const damaged: string[] = []
  for await (const { id, value } of readDocuments<Snapshot>(repository, 'snapshots', options)) {
    if (value === undefined) damaged.push(id)
    else if (isBackup(value)) backups.push(infoOf(id, value))
  }
  await checkPresent(repository, options)
  const sorted = backups.toSorted((a, b) => a.time - b.time || (a.id < b.id ? -1 : 1))
  return { backups: sorted, damaged }
}

/** @throws {RangeError} if the argument `name` cannot be the id of a backup */
export function checkId(name: string, id: string): void {
  checkType(name, id, 'string')
  if (isId(id)) return
  throw new RangeError(`${name} must be the 64 digits of a backup's id, got ${JSON.stringify(id)}`)
}

/** Reads the snapshot file of a backup. Rejects with `ERR_BACKUP_FORMAT` for any other snapshot. */
export async function readSnapshot(
  repository: Unlocked,
  id: string,
  options: AbortOptions,
): Promise<Snapshot | undefined> {
  const snapshot = await readDocument<Snapshot>(repository, 'snapshots', id, options)
  if (snapshot === undefined || snapshot.tags?.includes(FORMAT_TAG)) return snapshot
  const maker = isBackup(snapshot) ? 'a later version' : 'another program'
  throw new BackupFormatError(`snapshot ${id} was made by ${maker}: restic can restore it`)
}

/** Reads the tree of a backup. Rejects with `ERR_BACKUP_DAMAGED` or `ERR_BACKUP_FORMAT`. */
export async function readTree(
  repository: Unlocked,
  index: BlobIndex,
  { tree }: Snapshot,
  options: AbortOptions,
): Promise<DiskTree> {
  const blob = index.tree.find(Buffer.from(tree, 'hex')) ?? MISSING
  const decoded = decodeTree(await readBlob(repository, index, 'tree', blob, options), index.data)
  if (decoded === undefined) throw new BackupFormatError(`tree ${tree} does not describe a disk`)
  return decoded
}

export async function readBlob(
  repository: Unlocked,
  index: BlobIndex,
  type: BlobType,
  blob: number,
  options: AbortOptions,
): Promise<Buffer> {
  const blobs = blob === MISSING ? [] : [blob]
  for await (const plain of readBlobs(repository, index[type], blobs, options)) return plain
  throw incompleteIndex(repository, index)
}

/** Returns the error for a backup that needs a blob which the index lacks. */
export function incompleteIndex({ target }: Unlocked, index: BlobIndex): BackupDamagedError {
  const [path] = index.damaged
  const remedy = 'Repair the repository, and then make a new backup'
  const why = path === undefined ? 'lacks a part of this backup' : 'has changed'
  return new BackupDamagedError(target.url, path ?? 'index', `${why}. ${remedy}`)
}
