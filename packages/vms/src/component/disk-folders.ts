import { readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { makeFolders } from '@mycelium/disk'
import type { DiskInit } from '@mycelium/endophyte'
import type { UnixMs } from '@mycelium/interface'
import type { VmDefinition } from './definition.ts'

/**
 * So long the disk of a VM is kept that is defined no more. The shared state may have been put back
 * to a time before the VM was made, which must not cost what is on its disk.
 */
const KEPT_MS = 24 * 3_600_000
/** In the folder of a disk: since when nobody wants it, in milliseconds since 1970. */
const UNWANTED = 'unwanted-since'

/** Of the folder with the disk of a VM, on each of its hosts. */
export function diskNameOf({ name, id }: Pick<VmDefinition, 'name' | 'id'>): string {
  return `${name}-${id}`
}

/** This node's copy of the disk of a VM, if that is copied with its memory. */
export function diskOf(vm: VmDefinition, diskFolder: string): DiskInit | undefined {
  return vm.disk && { folder: join(diskFolder, diskNameOf(vm)), sizeBytes: vm.disk.bytes }
}

/**
 * Removes the disks of VMs that are defined no more, a day after it was seen first.
 *
 * @param wanted - names of the folders that stay
 * @returns how many disks are left
 */
export async function sweepDisks(
  folder: string,
  wanted: ReadonlySet<string>,
  now: UnixMs,
): Promise<number> {
  await makeFolders(folder)
  for (const name of await readdir(folder)) {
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
