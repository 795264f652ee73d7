/** Names the directories of VM disks, sets them aside, and removes those of deleted VMs. */
import { readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { makeFolders, removeFile, replaceFile } from '@mycelium/disk'
import type { DiskInit } from '@mycelium/endophyte'
import type { UnixMs } from '@mycelium/interface'
import type { VmDefinition } from '../definition.ts'

/**
 * How long the disk of a VM without a definition is kept. The shared state may have been restored
 * to a time before the VM was created, and that must not destroy its data.
 */
const KEPT_MS = 24 * 3_600_000
/**
 * The marker file in an orphaned disk's directory. It holds the Unix time, in ms, when that was
 * first noticed.
 */
const UNWANTED = 'unwanted-since'
/** The marker of a copy that was set aside. With this time, earlier releases keep the copy too. */
const NEVER = `${Number.MAX_SAFE_INTEGER}`

/** Returns the name of the directory that holds a VM's disk on each host. */
export function diskNameOf(vm: Pick<VmDefinition, 'name' | 'id' | 'folderId'>): string {
  return `${vm.name}-${vm.folderId ?? vm.id}`
}

/** Returns the name of the VM to which a directory belongs. */
export function vmNameOf(diskName: string): string {
  return diskName.slice(0, diskName.lastIndexOf('-'))
}

/** Returns the names of the directories that a VM uses or is filling. */
export function wantedDiskNamesOf(vm: VmDefinition): string[] {
  return [
    ...(vm.survive === 'disk' ? [] : [diskNameOf(vm)]),
    ...(vm.conversion ? [diskNameOf({ ...vm, folderId: vm.conversion.id })] : []),
  ]
}

/** Returns this node's copy of a VM's disk, if the disk is replicated with the VM's memory. */
export function diskOf(vm: VmDefinition, diskFolder: string): DiskInit | undefined {
  const { disk, earlierDiskBytes: earlierSizes } = vm
  const folder = join(diskFolder, diskNameOf(vm))
  return disk && { folder, sizeBytes: disk.bytes, ...(earlierSizes && { earlierSizes }) }
}

/** Makes a directory stay until its owner deletes it, even if its VM is deleted. */
export async function setAside(path: string): Promise<void> {
  await replaceFile(join(path, UNWANTED), Buffer.from(NEVER))
}

export async function isSetAside(path: string): Promise<boolean> {
  return (await readFile(join(path, UNWANTED), 'utf8').catch(() => '')) === NEVER
}

/** Undoes {@link setAside}. */
export async function takeBack(path: string): Promise<void> {
  await removeFile(join(path, UNWANTED))
}

/**
 * Removes the disks of VMs without a definition, a day after they were first noticed.
 *
 * @param wanted - the names of the directories to keep
 * @param kept - those that were set aside. A full disk may have had no room for their markers.
 * @returns how many disks are left
 */
export async function sweepDisks(
  folder: string,
  wanted: ReadonlySet<string>,
  now: UnixMs,
  kept: readonly string[] = [],
): Promise<number> {
  await makeFolders(folder)
  for (const name of await readdir(folder)) {
    if (kept.includes(name)) continue
    const path = join(folder, name)
    const note = join(path, UNWANTED)
    if (wanted.has(name)) {
      await rm(note, { force: true })
      continue
    }
    const since = Number(await readFile(note, 'utf8').catch(() => ''))
    if (since === 0) await writeFile(note, `${now}`, { mode: 0o600 })
    else if (now >= since + KEPT_MS) await rm(path, { recursive: true })
  }
  return (await readdir(folder)).length
}
