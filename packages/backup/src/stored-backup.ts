/** Opens a backup, and restores or verifies its disk. */
import { open } from 'node:fs/promises'
import { type AbortOptions, type BlockVolume, checkRange } from '@mycelium/interface'
import { createBackupVolume } from './backup-volume.ts'
import { loadIndex } from './blob-index.ts'
import { BlobSource } from './blob-source.ts'
import { checkId, incompleteIndex, infoOf, readBlob, readSnapshot, readTree } from './catalog.ts'
import { BLOB_BYTES } from './constants.ts'
import { EMPTY, MISSING } from './disk-tree.ts'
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

  const readDisk: ReadDisk = async ({ onProgress, ...options }, visit) => {
    const stored = pieces.filter((piece) => piece !== EMPTY)
    let at = 0
    for await (const bytes of source.read(stored, options)) {
      while (pieces[at] === EMPTY) at++
      const offset = at++ * BLOB_BYTES
      await visit(offset, bytes)
      onProgress?.({ doneBytes: offset + bytes.length, totalBytes: sizeBytes })
    }
    onProgress?.({ doneBytes: sizeBytes, totalBytes: sizeBytes })
  }

  return {
    ...infoOf(id, snapshot),
    sizeBytes,
    manifest: JSON.parse(manifestBytes.toString()),
    verify: (options = {}) => readDisk(options, async () => {}),
    asVolume: () =>
      createBackupVolume(id, tree, async (blob, signal) => {
        for await (const bytes of source.read(Int32Array.of(blob), { signal })) return bytes
        throw incompleteIndex(repository, index)
      }),
    restoreToFile: async (path, fileBytes, options = {}) => {
      checkRange('fileBytes', fileBytes, [0, sizeBytes])
      await createAtomically(path, (staged) => writeFile(staged, fileBytes, readDisk, options))
    },
    restoreTo: async (volume, { overwrite = false, ...options } = {}) => {
      checkFit(volume, sizeBytes)
      if (pieces.includes(MISSING)) throw incompleteIndex(repository, index)
      if (overwrite) await volume.writeZeroes(0, volume.sizeBytes, options)
      else await checkBlank(volume, options)
      let unflushedBytes = 0
      await readDisk(options, async (offset, bytes) => {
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
