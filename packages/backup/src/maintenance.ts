/** The two tasks that delete data, and that restic therefore takes part in. */
import { checkReleasedOptions, checkType, signalOnly } from '@mycelium/interface/arguments'
import { openFileStore } from '@mycelium/places'
import { PRUNE_INIT } from './argument-shapes.ts'
import { type IndexedPack, loadIndex } from './blob-index.ts'
import { BlobTable } from './blob-table.ts'
import { CLEANUP_MS_MAX } from './constants.ts'
import type { Unlocked } from './documents.ts'
import { unlock } from './master-key.ts'
import { openBlob } from './pack-reader.ts'
import { PackWriter } from './pack-writer.ts'
import { findRestic, type Restic } from './restic.ts'
import { SharedLock } from './shared-lock.ts'
import { removeStaleLocks } from './stale-locks.ts'
import { idOf, isId, pathOf, Target } from './target.ts'
import type { PruneInit, RepairInit } from './types.ts'

/**
 * Frees the space of removed backups with `restic prune`. Rejects as `openRepository` does, and
 * with `ERR_BACKUP_NO_RESTIC`, `ERR_BACKUP_LOCKED` or `ERR_BACKUP_RESTIC`.
 */
export async function pruneRepository(url: string, init: PruneInit): Promise<void> {
  checkType('url', url, 'string')
  checkReleasedOptions('pruneRepository', init, PRUNE_INIT)
  const { repackBytesMax } = init
  const flags = repackBytesMax === undefined ? [] : [`--max-repack-size=${repackBytesMax}`]
  await maintain(url, init, (restic) => restic('prune', flags))
}

/**
 * Replaces damaged packs by what is intact in them, and has restic rebuild the index. Later backups
 * then store the lost pieces again. A pack that proves to be intact is left alone. Rejects as
 * {@link pruneRepository} does, and must then be repeated.
 */
export async function repairRepository(url: string, init: RepairInit): Promise<void> {
  checkType('url', url, 'string')
  checkReleasedOptions('repairRepository', init, { ...PRUNE_INIT, packs: 'strings' })
  const { packs, signal = new AbortController().signal } = init
  const wrong = packs.find((id) => !isId(id))
  if (wrong !== undefined) throw new RangeError(`packs must be ids, got ${JSON.stringify(wrong)}`)
  await maintain(url, init, async (restic, repository) => {
    // Salvaging comes first, because restic drops a truncated pack from the index.
    await salvage(repository, new Set(packs), signal)
    await restic('rebuild-index')
  })
}

async function maintain(
  url: string,
  init: PruneInit,
  work: (restic: Restic, repository: Unlocked) => Promise<void>,
): Promise<void> {
  const { passphrase, login, restServer, isKnownToWork, clock } = init
  const options = signalOnly(init)
  await using store = openFileStore(url, { login, restServer, isKnownToWork, clock })
  const restic = await findRestic(url, init)
  const target = new Target(store)
  const repository = { target, cipher: await unlock(target, passphrase, options) }
  await removeStaleLocks(repository, options)
  try {
    await work(restic, repository)
  } catch (error) {
    // A restic that was killed leaves its lock. If this fails too, the next run removes it.
    const signal = AbortSignal.timeout(CLEANUP_MS_MAX)
    await removeStaleLocks(repository, { signal }).catch(() => {})
    throw error
  }
}

/** Copies the intact blobs of damaged packs, and then deletes those packs. */
async function salvage(
  repository: Unlocked,
  ids: ReadonlySet<string>,
  signal: AbortSignal,
): Promise<void> {
  const [{ target, cipher }, options] = [repository, { signal }]
  await using lock = new SharedLock(repository)
  await lock.acquire(signal)
  const suspects = new Map<string, IndexedPack>()
  await loadIndex(repository, options, (pack) => ids.has(pack.id) && suspects.set(pack.id, pack))
  const copies = { data: new BlobTable(), tree: new BlobTable(), damaged: [] }
  const init = { lock, signal, bytesPerSecondMax: Infinity }
  await using writer = new PackWriter(repository, copies, init)
  const damaged: string[] = []
  for (const { id, blobs } of suspects.values()) {
    const bytes = await target.read(pathOf('data', id), options)
    if (bytes === undefined || idOf(bytes) === id) continue
    damaged.push(id)
    for (const { offset, length, type, ...blob } of blobs) {
      const sealed = bytes.subarray(offset, offset + length)
      const plain = openBlob(cipher, sealed, Buffer.from(blob.id, 'hex'), blob.uncompressed_length)
      if (plain) await writer.add(type, plain)
    }
  }
  await writer.finish()
  for (const id of damaged) await target.remove(pathOf('data', id), options)
}
