/** Opens a backup, and restores or verifies its disk. */
import { hash } from 'node:crypto'
import { open } from 'node:fs/promises'
import { type AbortOptions, type BlockVolume, checkRange } from '@mycelium/interface'
import { checkType, givenOptions } from '@mycelium/interface/arguments'
import { READ_OPTIONS, RESTORE_OPTIONS } from './argument-shapes.ts'
import { createBackupVolume } from './backup-volume.ts'
import { loadIndex } from './blob-index.ts'
import { BlobSource } from './blob-source.ts'
import type { BlobTable } from './blob-table.ts'
import { checkId, incompleteIndex, infoOf, readBlob, readSnapshot, readTree } from './catalog.ts'
import { BLOB_BYTES } from './constants.ts'
import { type DiskTree, EMPTY, MISSING, progressOf } from './disk-tree.ts'
import { checkPresent, type Unlocked } from './documents.ts'
import { BackupExistsError, BackupNotFoundError } from './errors.ts'
import { ExtentCursor } from './extent-cursor.ts'
import { createAtomically, writeSparse } from './new-path.ts'
import type { ReadOptions, StoredBackup } from './types.ts'

/** The most data between two flushes, so that none takes long enough to look like a hang. */
const UNFLUSHED_BYTES_MAX = 128 * 2 ** 20

/** Calls `visit` for each piece that is not empty. */
type ReadDisk = (
  options: ReadOptions,
  visit: (offset: number, bytes: Buffer) => Promise<void>,
) => Promise<void>

export async function openBackup(
  repository: Unlocked,
  id: string,
  options: AbortOptions,
): Promise<StoredBackup> {
  checkId('id', id)
  await checkPresent(repository, options)
  // The snapshot file is written last, so it must be read before the index.
  const snapshot = await readSnapshot(repository, id, options)
  if (snapshot === undefined) throw new BackupNotFoundError(`backup ${id}`, repository.target.url)
  const index = await loadIndex(repository, options)
  const tree = await readTree(repository, index, snapshot, options)
  const { sizeBytes, pieces, manifest } = tree
  const manifestBytes = await readBlob(repository, index, 'data', manifest, options)
  const source = new BlobSource(repository, index)

  const readDisk = readerOf(source, tree, pieces)

  return {
    ...infoOf(id, snapshot),
    sizeBytes,
    manifest: JSON.parse(manifestBytes.toString()),
    verify: async (given) =>
      await readDisk(givenOptions('verify', given, READ_OPTIONS), async () => {}),
    asVolume: () =>
      createBackupVolume(id, tree, async (blob, signal) => {
        for await (const bytes of source.read(Int32Array.of(blob), { signal })) return bytes
        throw incompleteIndex(repository, index)
      }),
    restoreToFile: async (path, fileBytes, given) => {
      checkType('path', path, 'string')
      checkType('fileBytes', fileBytes, 'number')
      const options = givenOptions('restoreToFile', given, READ_OPTIONS)
      checkRange('fileBytes', fileBytes, [0, sizeBytes])
      await createAtomically(path, (staged) => writeFile(staged, fileBytes, readDisk, options))
    },
    restoreTo: async (volume, given) => {
      checkType('volume', volume, ['write', 'extents'])
      const { overwrite, resume, onProgress, ...options } = givenOptions(
        'restoreTo',
        given,
        RESTORE_OPTIONS,
      )
      checkFit(volume, sizeBytes)
      if (pieces.includes(MISSING)) throw incompleteIndex(repository, index)
      if (overwrite) await volume.writeZeroes(0, volume.sizeBytes, options)
      else if (!resume) await checkBlank(volume, options)
      const lacking = resume ? await findLacking(volume, tree, index.data, options) : pieces
      let unflushedBytes = 0
      await readerOf(
        source,
        tree,
        lacking,
      )({ ...options, ...(onProgress && { onProgress }) }, async (offset, bytes) => {
        await volume.write(offset, bytes, options)
        unflushedBytes += bytes.length
        if (unflushedBytes < UNFLUSHED_BYTES_MAX) return
        unflushedBytes = 0
        await volume.flush(options)
      })
      await volume.flush(options)
    },
  }
}

/** @param wanted - the pieces of the disk, with {@link EMPTY} for those that are to be skipped */
function readerOf(source: BlobSource, disk: DiskTree, wanted: Int32Array): ReadDisk {
  const { sizeBytes: totalBytes, pieces } = disk
  return async ({ onProgress, ...options }, visit) => {
    const stored = wanted.filter((piece) => piece !== EMPTY)
    const count = pieces.reduce((sum, piece) => sum + Number(piece !== EMPTY), 0)
    let [at, doneCount] = [0, count - stored.length]
    const report = (doneBytes: number): void =>
      onProgress?.(progressOf({ doneBytes, totalBytes }, { doneCount, count }))
    for await (const bytes of source.read(stored, options)) {
      while (wanted[at] === EMPTY) at++
      const offset = at++ * BLOB_BYTES
      await visit(offset, bytes)
      doneCount++
      report(offset + bytes.length)
    }
    report(totalBytes)
  }
}

/**
 * Returns the pieces, with {@link EMPTY} for those that the volume has, and erases what it has in
 * the place of empty ones. Only hashes decide, so writes that a power failure tore do no harm.
 */
async function findLacking(
  volume: BlockVolume,
  { sizeBytes, pieces }: DiskTree,
  table: BlobTable,
  options: AbortOptions,
): Promise<Int32Array> {
  const [lacking, buffer] = [pieces.slice(), Buffer.alloc(BLOB_BYTES)]
  const extents = new ExtentCursor(volume, options)
  for (let at = 0; at < pieces.length; at++) {
    const [offset, piece = EMPTY] = [at * BLOB_BYTES, pieces[at]]
    const part = buffer.subarray(0, sizeBytes - offset)
    if ((await extents.emptyUntil(offset)) >= offset + part.length) continue
    await volume.read(offset, part, options)
    if (piece === EMPTY) {
      if (part.some(Boolean)) await volume.writeZeroes(offset, part.length, options)
    } else if (hash('sha256', part, 'buffer').equals(table.idOf(piece))) lacking[at] = EMPTY
  }
  return lacking
}

async function writeFile(
  path: string,
  fileBytes: number,
  readDisk: ReadDisk,
  options: ReadOptions,
): Promise<void> {
  await using file = await open(path, 'wx', 0o600)
  await file.truncate(fileBytes)
  await readDisk(options, async (offset, bytes) => {
    const kept = bytes.subarray(0, Math.max(fileBytes - offset, 0))
    if (bytes.subarray(kept.length).some(Boolean))
      throw new RangeError(`fileBytes must not cut off any data, got ${fileBytes}`)
    await writeSparse(file, offset, kept)
  })
  await file.sync()
}

function checkFit({ sizeBytes, blockBytes }: BlockVolume, neededBytes: number): void {
  if (sizeBytes < neededBytes)
    throw new RangeError(`volume must have at least ${neededBytes} bytes, got ${sizeBytes}`)
  if (neededBytes % blockBytes !== 0)
    throw new RangeError(`volume must have blocks that divide ${neededBytes}, got ${blockBytes}`)
}

async function checkBlank(volume: BlockVolume, options: AbortOptions): Promise<void> {
  const extents = new ExtentCursor(volume, options)
  for (let offset = 0; offset < volume.sizeBytes;) {
    const end = await extents.emptyUntil(offset)
    if (end === offset) {
      const remedy = 'restore to a new volume, or set overwrite'
      throw new BackupExistsError(`volume ${volume.id} has data at byte ${offset}: ${remedy}`)
    }
    offset = end
  }
}
