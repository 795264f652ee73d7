/** Finds, moves and deletes this node's copies of VM disks that are outdated or were set aside. */
import { readdir, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { makeFolders, removeFile, syncFolder } from '@mycelium/disk'
import { type DiskState, readDiskState, readDiskTime } from '@mycelium/endophyte'
import type { UnixMs } from '@mycelium/interface'
import type { VmDefinition } from '../definition.ts'
import { diskNameOf, diskOf, isSetAside, takeBack, wantedDiskNamesOf } from './disk-folders.ts'

/** The end of the name of a directory that was set aside after a restore: see `asideFolderOf`. */
const ASIDE_SUFFIX = /-[0-9a-f]{16}\.\d+$/

export interface StoredCopy {
  readonly folderId: string
  readonly state: Exclude<DiskState, { readonly kind: 'incomplete' }>
  readonly writtenAt: UnixMs
}

/** Returns the copies from which a VM could boot, without opening them. */
export async function readBootableCopies(
  diskFolder: string,
  vm: VmDefinition,
): Promise<StoredCopy[]> {
  const copies: StoredCopy[] = []
  for (const folderId of [vm.folderId ?? vm.id, ...(vm.setAsideFolderIds ?? [])]) {
    const disk = diskOf({ ...vm, folderId }, diskFolder)
    // A damaged copy cannot boot, and must not hide the others.
    const state = disk && (await readDiskState(disk).catch(() => undefined))
    if (!disk || !state || state.kind === 'incomplete') continue
    const writtenAt = await readDiskTime(disk)
    if (writtenAt !== undefined) copies.push({ folderId, state, writtenAt })
  }
  return copies
}

/** Returns the names of the directories that are set aside, by name, marker or definition. */
export async function findSetAside(
  diskFolder: string,
  vms: readonly VmDefinition[],
): Promise<string[]> {
  const wanted = vms.flatMap(wantedDiskNamesOf)
  const givenUp = new Map(
    vms.flatMap((vm) =>
      (vm.setAsideFolderIds ?? []).map((folderId) => {
        const former = { ...vm, folderId }
        return [diskNameOf(former), former] as const
      }),
    ),
  )
  await makeFolders(diskFolder)
  const found: string[] = []
  for (const name of await readdir(diskFolder)) {
    if (wanted.includes(name)) continue
    const former = givenUp.get(name)
    const isKept =
      ASIDE_SUFFIX.test(name) ||
      (await isSetAside(join(diskFolder, name))) ||
      (former !== undefined && (await mayHaveData(diskFolder, former)))
    if (isKept) found.push(name)
  }
  return found
}

/** Returns false only for a copy that is known to be blank or incomplete. */
async function mayHaveData(diskFolder: string, vm: VmDefinition): Promise<boolean> {
  const disk = diskOf(vm, diskFolder)
  if (disk === undefined) return true
  return await readDiskState(disk).then(
    (state) => state !== undefined && state.kind !== 'incomplete',
    () => true,
  )
}

/** Durably makes a copy that was set aside the one that the VM uses. Nothing may have it open. */
export async function moveIntoUse(
  diskFolder: string,
  vm: VmDefinition,
  folderId: string,
): Promise<void> {
  const used = join(diskFolder, diskNameOf(vm))
  await rename(join(diskFolder, diskNameOf({ ...vm, folderId })), used)
  await syncFolder(diskFolder)
  await takeBack(used)
}

/** Deletes a copy. Its state goes first, so that what a power failure leaves can never boot. */
export async function deleteCopy(folder: string): Promise<void> {
  await removeFile(join(folder, 'state.json'))
  await rm(folder, { recursive: true, force: true })
}
