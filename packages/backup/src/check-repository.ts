/** Looks for damage in a repository. */
import { type AbortOptions, checkRange } from '@mycelium/interface'
import { type BlobIndex, type IndexedPack, loadIndex } from './blob-index.ts'
import { readTree, type Snapshot } from './catalog.ts'
import { DOWNLOADS_MAX, FAULTS_MAX, FORMAT_TAG, KEYS_MAX } from './constants.ts'
import { MISSING } from './disk-tree.ts'
import { readDocuments, type Unlocked } from './documents.ts'
import { BackupDamagedError } from './errors.ts'
import { prefetch } from './prefetch.ts'
import { SharedLock } from './shared-lock.ts'
import { idOf, pathOf, type Target } from './target.ts'
import type { CheckOptions, CheckResult } from './types.ts'

/** A pack's part follows from the first four bytes of its id, so it never changes. */
const PARTS_MAX = 2 ** 32
/** What a pack has besides its blobs and their entries: the header's IV, MAC and length. */
const PACK_OVERHEAD_BYTES = 36

export async function checkRepository(
  repository: Unlocked,
  { parts = 1, part = 0, signal }: CheckOptions & { readonly signal: AbortSignal },
): Promise<CheckResult> {
  checkRange('parts', parts, [1, PARTS_MAX])
  checkRange('part', part, [0, parts - 1])
  const [{ target }, options] = [repository, { signal }]
  await using lock = new SharedLock(repository)
  await lock.acquire(signal)

  // A running backup writes packs, then index files, then its snapshot. This reads in reverse.
  const faults: string[] = []
  const damagedBackups: string[] = []
  const snapshots = new Map<string, Snapshot>()
  for await (const { id, value } of readDocuments<Snapshot>(repository, 'snapshots', options)) {
    if (value?.tags?.includes(FORMAT_TAG)) snapshots.set(id, value)
    if (value !== undefined) continue
    faults.push(`${pathOf('snapshots', id)} has changed`)
    damagedBackups.push(id)
  }
  const sizes = new Map<string, number>()
  const index = await loadIndex(repository, options, (pack) => sizes.set(pack.id, sizeOf(pack)))
  for (const path of [...index.damaged, ...(await findChangedKeys(target, options))])
    faults.push(`${path} has changed`)

  let readBytes = 0
  const damagedPacks: string[] = []
  const examine = ([id, sizeBytes]: [string, number]) => {
    const isDue = Number.parseInt(id.slice(0, 8), 16) % parts === part
    return examinePack(target, { id, sizeBytes, isDue }, options)
  }
  for await (const { id, fault, ...found } of prefetch(sizes, DOWNLOADS_MAX, examine)) {
    readBytes += found.readBytes
    if (fault === undefined) continue
    faults.push(`${pathOf('data', id)} ${fault}`)
    damagedPacks.push(id)
  }
  for (const [id, snapshot] of snapshots) {
    const fault = await examineBackup(repository, index, snapshot, options)
    if (fault === undefined) continue
    faults.push(`backup ${id} of ${snapshot.hostname} ${fault.why}`)
    damagedBackups.push(id)
    if (fault.pack && !damagedPacks.includes(fault.pack)) damagedPacks.push(fault.pack)
  }
  // If the lock was removed, the faults may be the work of a prune.
  if (faults.length > 0) await lock.renew(options)
  const more = faults.length > FAULTS_MAX ? [`and ${faults.length - FAULTS_MAX} more`] : []
  return {
    readBytes,
    damaged: [...faults.slice(0, FAULTS_MAX), ...more],
    damagedPacks,
    damagedBackups,
  }
}

function sizeOf({ blobs }: IndexedPack): number {
  let sizeBytes = PACK_OVERHEAD_BYTES
  // An entry of the header has a type, a length and an id, and a second length if it is compressed.
  for (const blob of blobs) sizeBytes += blob.length + (blob.uncompressed_length ? 41 : 37)
  return sizeBytes
}

async function findChangedKeys(target: Target, options: AbortOptions): Promise<string[]> {
  const paths: string[] = []
  for (const id of (await target.list('keys', options)).slice(0, KEYS_MAX)) {
    const bytes = await target.read(pathOf('keys', id), options)
    if (bytes && idOf(bytes) !== id) paths.push(pathOf('keys', id))
  }
  return paths
}

async function examinePack(
  target: Target,
  { id, sizeBytes, isDue }: { id: string; sizeBytes: number; isDue: boolean },
  options: AbortOptions,
): Promise<{ readonly id: string; readonly readBytes: number; readonly fault?: string }> {
  // A store does not tell sizes. Asking for one byte too many shows where the file ends.
  const offset = isDue ? 0 : sizeBytes - 1
  const length = sizeBytes - offset
  const bytes = await target.read(pathOf('data', id), options, { offset, length: length + 1 })
  const found = { id, readBytes: isDue ? (bytes?.length ?? 0) : 0 }
  if (bytes === undefined) return { ...found, fault: 'is missing' }
  if (bytes.length !== length) return { ...found, fault: `does not have ${sizeBytes} bytes` }
  return isDue && idOf(bytes) !== id ? { ...found, fault: 'has changed' } : found
}

async function examineBackup(
  repository: Unlocked,
  index: BlobIndex,
  snapshot: Snapshot,
  options: AbortOptions,
): Promise<{ readonly why: string; readonly pack?: string | undefined } | undefined> {
  const incomplete = { why: 'needs data that the index lacks' }
  try {
    const { pieces, manifest } = await readTree(repository, index, snapshot, options)
    return manifest === MISSING || pieces.includes(MISSING) ? incomplete : undefined
  } catch (error) {
    if (!(error instanceof BackupDamagedError)) throw error
    const [folder, , pack] = error.path.split('/')
    return folder === 'data' ? { why: `needs the damaged ${error.path}`, pack } : incomplete
  }
}
