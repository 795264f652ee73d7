/** Writes a backup: first its packs, then their index files, and last the snapshot file. */
import { type BlockVolume, checkRange, checkRealRange } from '@mycelium/interface'
import { type BlobIndex, loadIndex } from './blob-index.ts'
import { checkId, infoOf, readSnapshot, readTree, type Snapshot } from './catalog.ts'
import { BLOB_BYTES, DISK_BYTES_MAX, FORMAT_TAG, MANIFEST_BYTES_MAX } from './constants.ts'
import { EMPTY, encodeTree, MISSING, PATHS, pieceCountOf, progressOf } from './disk-tree.ts'
import type { Unlocked } from './documents.ts'
import { BackupDamagedError } from './errors.ts'
import { ExtentCursor } from './extent-cursor.ts'
import { PackWriter } from './pack-writer.ts'
import { SharedLock } from './shared-lock.ts'
import type { ReadOptions, SaveOptions, SaveResult } from './types.ts'

/** The last moment that restic can store, at the end of the year 9999. */
const TIME_MAX = 253_402_300_799_999

type Options = SaveOptions & { readonly signal: AbortSignal }

export async function saveBackup(
  repository: Unlocked,
  name: string,
  volume: BlockVolume,
  options: Options,
): Promise<SaveResult> {
  const { signal, changed, time = Date.now(), bytesPerSecondMax = Infinity } = options
  const { sizeBytes } = volume
  const manifest = Buffer.from(`${JSON.stringify(options.manifest ?? null)}\n`)
  if (!/^\w[\w.-]{0,63}$/.test(name)) {
    const rule = '1 to 64 letters, digits, ".", "_" and "-", and not begin with "." or "-"'
    throw new RangeError(`name must have ${rule}, got ${JSON.stringify(name)}`)
  }
  checkRange('volume.sizeBytes', sizeBytes, [0, DISK_BYTES_MAX])
  checkRange('the bytes of manifest', manifest.length, [1, MANIFEST_BYTES_MAX])
  checkRange('time', time, [0, TIME_MAX])
  checkRealRange('bytesPerSecondMax', bytesPerSecondMax, [1, Infinity])
  const isChanged = changed && markChanged(changed, sizeBytes)

  await using lock = new SharedLock(repository)
  await lock.acquire(signal)
  // Only blobs that the index lists under the lock are safe from a prune.
  const index = await loadIndex(repository, { signal })
  const pieces = new Int32Array(pieceCountOf(sizeBytes)).fill(MISSING)
  const parent = changed && (await readParent(repository, index, name, changed.since, signal))
  // A shorter last piece is always read, because the disk may have grown.
  const wholeCount = Math.floor(Math.min(parent?.sizeBytes ?? 0, sizeBytes) / BLOB_BYTES)
  for (let at = 0; at < wholeCount; at++)
    if (!isChanged?.[at]) pieces[at] = parent?.pieces?.[at] ?? MISSING

  await using packs = new PackWriter(repository, index, { lock, signal, bytesPerSecondMax })
  const store = (plain: Uint8Array): Promise<number> => packs.add('data', plain)
  const readBytes = await readMissing(volume, pieces, store, options)
  const treeBytes = await encodeTree({ sizeBytes, pieces, manifest, time }, index.data, store)
  const tree = index.tree.idOf(await packs.add('tree', treeBytes)).toString('hex')
  await packs.finish()

  const snapshot: Snapshot = {
    time: new Date(time).toISOString(),
    ...(changed && parent?.pieces && { parent: changed.since }),
    ...{ tree, paths: PATHS, hostname: name, tags: [FORMAT_TAG] },
  }
  const id = await lock.publish('snapshots', snapshot, { signal })
  const damaged = [...new Set([...index.damaged, ...(parent?.damaged ?? [])])]
  return { ...infoOf(id, snapshot), readBytes, sentBytes: packs.sentBytes, damaged }
}

/** Returns a flag for each piece. */
function markChanged(
  { since, ranges }: NonNullable<SaveOptions['changed']>,
  sizeBytes: number,
): Uint8Array {
  checkId('since', since)
  const flags = new Uint8Array(pieceCountOf(sizeBytes))
  for (const { offset, length } of ranges) {
    checkRange('the offset of a range', offset, [0, sizeBytes])
    checkRange('the length of a range', length, [0, sizeBytes - offset])
    flags.fill(1, Math.floor(offset / BLOB_BYTES), pieceCountOf(offset + length))
  }
  return flags
}

interface Parent {
  readonly sizeBytes?: number
  readonly pieces?: Int32Array
  readonly damaged?: readonly string[]
}

/** Reads the backup on which this one builds. One that is gone or damaged has no pieces. */
async function readParent(
  repository: Unlocked,
  index: BlobIndex,
  name: string,
  id: string,
  signal: AbortSignal,
): Promise<Parent> {
  try {
    const snapshot = await readSnapshot(repository, id, { signal })
    if (snapshot === undefined) return {}
    if (snapshot.hostname === name) return await readTree(repository, index, snapshot, { signal })
    throw new RangeError(`since must be a backup of ${name}, got one of ${snapshot.hostname}`)
  } catch (error) {
    if (error instanceof BackupDamagedError) return { damaged: [error.path] }
    throw error
  }
}

/** Fills in the pieces that are {@link MISSING}, and returns the number of bytes that it read. */
async function readMissing(
  volume: BlockVolume,
  pieces: Int32Array,
  store: (plain: Uint8Array) => Promise<number>,
  { onProgress, signal }: ReadOptions & { readonly signal: AbortSignal },
): Promise<number> {
  const { sizeBytes: totalBytes } = volume
  const [buffer, zeroes] = [Buffer.alloc(BLOB_BYTES), Buffer.alloc(BLOB_BYTES)]
  const extents = new ExtentCursor(volume, { signal })
  let [readBytes, doneCount, count] = [0, 0, 0]
  for (let at = pieces.indexOf(MISSING); at !== -1; at = pieces.indexOf(MISSING, at + 1)) {
    const emptyEnd = Math.floor((await extents.emptyUntil(at * BLOB_BYTES)) / BLOB_BYTES)
    if (emptyEnd > at) pieces.fill(EMPTY, at, emptyEnd)
    else count++
  }
  const report = (doneBytes: number): void =>
    onProgress?.(progressOf({ doneBytes, totalBytes }, { doneCount, count }))
  for (let at = pieces.indexOf(MISSING); at !== -1; at = pieces.indexOf(MISSING, at + 1)) {
    const offset = at * BLOB_BYTES
    const part = buffer.subarray(0, totalBytes - offset)
    await volume.read(offset, part, { signal })
    readBytes += part.length
    pieces[at] = part.equals(zeroes) ? EMPTY : await store(part)
    doneCount++
    report(offset + part.length)
  }
  report(totalBytes)
  return readBytes
}
