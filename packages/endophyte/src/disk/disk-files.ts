/** Locates and inspects the files in the directory of a VM's disk. */
import type { BigIntStats } from 'node:fs'
import { open, rename, rm, stat, utimes } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { readPrivateFile, syncFolder } from '@mycelium/disk'
import type { FencingEpoch, UnixMs } from '@mycelium/interface'
import { ignoring } from '@mycelium/interface/errors'
import { decodeDiskState, type DiskState, mayBeAhead } from '../core/disk/disk-state.ts'
import type { DiskInit } from '../core/disk/disk-init.ts'
import { ALL_EPOCHS } from '../core/disk/resync.ts'
import { DiskError } from '../errors.ts'

const STATE_BYTES_MAX = 4_096
const TEST_BYTES = 4_096

export type DiskPaths = Readonly<Record<'volume' | 'image' | 'journal' | 'marks' | 'state', string>>

export function diskPathsIn(folder: string): DiskPaths {
  const volume = join(folder, 'volume')
  return {
    volume,
    image: join(volume, 'image'),
    journal: join(folder, 'journal'),
    marks: join(folder, 'marks'),
    state: join(folder, 'state.json'),
  }
}

/**
 * Reads the state of this host's copy of a VM's disk, without opening or changing the disk.
 *
 * @returns undefined if the copy was never filled, or if one of its data files is missing
 * @throws {DiskError} `ERR_ENDOPHYTE_DISK` if the state is damaged, or the size is wrong
 */
export async function readDiskState(init: DiskInit): Promise<DiskState | undefined> {
  const paths = diskPathsIn(init.folder)
  const state = await readStateFile(paths)
  return state && (await hasContent(init, state)) ? state : undefined
}

/**
 * Returns when the content of this host's copy of a VM's disk last changed, by this host's clock.
 * Opening the copy does not count as a change.
 *
 * @returns undefined if there is no copy
 */
export async function readDiskTime({
  folder,
}: Pick<DiskInit, 'folder'>): Promise<UnixMs | undefined> {
  const paths = diskPathsIn(folder)
  const [image, journal] = await Promise.all([paths.image, paths.journal].map(statIfThere))
  return image && Math.max(Number(image.mtimeMs), journal?.size ? Number(journal.mtimeMs) : 0)
}

/** Sets that time again after a recovery, which writes old data anew. */
export async function restoreDiskTime({ image, journal }: DiskPaths, at: UnixMs): Promise<void> {
  for (const path of [image, journal]) await utimes(path, new Date(), new Date(at))
}

/** Returns the directory in which a copy that was last written under this lease is set aside. */
export function asideFolderOf(folder: string, fencing: FencingEpoch): string {
  return `${folder}.${fencing}`
}

/** Durably renames the directory of a closed disk, so that a blank one takes its place. */
export async function moveAside(folder: string, fencing: FencingEpoch): Promise<void> {
  await rename(folder, asideFolderOf(folder, fencing))
  await syncFolder(dirname(folder))
}

/**
 * Sets a closed copy aside if it is from before a restore of the lease store, and so may have
 * writes that the guest lacks. Call it before such a copy is replaced or deleted.
 *
 * @param epoch - the VM's last lease epoch
 */
export async function setAsideIfAhead(init: DiskInit, epoch: FencingEpoch): Promise<void> {
  const state = await readDiskState(init).catch(() => undefined)
  if (state === undefined || state.kind === 'incomplete') return
  if (mayBeAhead(state, [{ fencing: epoch, epoch: ALL_EPOCHS }]))
    await moveAside(init.folder, state.fencing)
}

export async function readStateFile({ state }: DiskPaths): Promise<DiskState | undefined> {
  const bytes = await readPrivateFile(state, STATE_BYTES_MAX)
  return bytes && decodeDiskState(bytes, state)
}

/** Checks that the data files for this state exist. Throws like {@link readDiskState}. */
export async function hasContent(
  { folder, sizeBytes, earlierSizes = [] }: DiskInit,
  state: DiskState,
): Promise<boolean> {
  const paths = diskPathsIn(folder)
  const image = await statIfThere(paths.image)
  if (image === undefined) return false
  if (![sizeBytes, ...earlierSizes].includes(Number(image.size))) {
    throw new DiskError(`the disk in ${folder} has ${image.size} bytes, not ${sizeBytes}`)
  }
  return state.kind !== 'replica' || (await statIfThere(paths.journal)) !== undefined
}

/**
 * Returns a fingerprint that changes when a file of an open disk is removed, replaced or hidden by
 * a mount, or when the image is truncated. The inode number of an open file is never reused.
 */
export async function identifyFiles(paths: DiskPaths): Promise<string> {
  const files = await Promise.all([paths.image, paths.journal, paths.marks].map(statIfThere))
  return `${files[0]?.size} ${files.map((file) => `${file?.dev}:${file?.ino}`).join(' ')}`
}

/** Writes and syncs one block beside a disk's files, and removes it again. */
export async function testFlush(folder: string): Promise<void> {
  const path = join(folder, 'test-flush')
  await using file = await open(path, 'w', 0o600)
  await rm(path, { force: true })
  await file.write(new Uint8Array(TEST_BYTES))
  await file.datasync()
}

export async function statIfThere(path: string): Promise<BigIntStats | undefined> {
  return await stat(path, { bigint: true }).catch(ignoring('ENOENT', 'ENOTDIR'))
}
