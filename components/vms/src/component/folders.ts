/** The directories in which a node keeps VM files. */
import { existsSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { Paths } from '@mycelium/component'

/**
 * Returns the directory where the CLI puts files for the daemon to import, since the daemon may not
 * be able to read the originals.
 */
export function incomingFolder(dataFolder: string): string {
  return join(dataFolder, 'incoming')
}

/** Returns the directory of the VMs' Unix sockets, next to the node's own socket. */
export function hostFolderOf(socket: string): string {
  return join(dirname(socket), 'vms')
}

export function diskFolderOf(dataFolder: string): string {
  return join(dataFolder, 'disks')
}

/**
 * Returns true if an earlier daemon left VM files behind. Host processes may still be running and
 * need their leases renewed before the shared state is read, and orphaned disks must be removed.
 */
export async function hasTraces({ socket, dataFolder }: Paths): Promise<boolean> {
  const disks = await readdir(diskFolderOf(dataFolder)).catch(() => [])
  return disks.length > 0 || existsSync(hostFolderOf(socket))
}
