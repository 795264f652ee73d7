/** Where a node has what belongs to VMs. */
import { existsSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { Paths } from '@mycelium/component'

/** Where a command puts what a daemon, which may not read all folders, is to import. */
export function incomingFolder(dataFolder: string): string {
  return join(dataFolder, 'incoming')
}

/** Of the unix sockets of a node's VMs, beside its own. */
export function hostFolderOf(socket: string): string {
  return join(dirname(socket), 'vms')
}

export function diskFolderOf(dataFolder: string): string {
  return join(dataFolder, 'disks')
}

/**
 * Whether the daemon before had to do with VMs. Their hosts may run on and need their leases
 * renewed before the shared state is read, and disks that nobody wants are yet to be removed.
 */
export async function hasTraces({ socket, dataFolder }: Paths): Promise<boolean> {
  const disks = await readdir(diskFolderOf(dataFolder)).catch(() => [])
  return disks.length > 0 || existsSync(hostFolderOf(socket))
}
