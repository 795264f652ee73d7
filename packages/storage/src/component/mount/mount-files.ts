import { hash } from 'node:crypto'
import { realpath } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import type { Paths } from '@mycelium/component'
import { openPrivateFolder } from '@mycelium/disk'

export const isRoot = (): boolean => process.geteuid?.() === 0

const ROOT_FOLDER = '/run/mycelium-mounts-0'

/**
 * Returns the directory for a mount's state. It is outside the daemon's directories, because root
 * must not act on files that another user can change.
 */
export async function mountFolderOf({ dataFolder }: Paths, name: string): Promise<string> {
  const base = process.env['XDG_RUNTIME_DIR'] ?? tmpdir()
  const own = isRoot() ? ROOT_FOLDER : join(base, `mycelium-mounts-${process.geteuid?.()}`)
  const node = await realpath(dataFolder).catch(() => dataFolder)
  return join(
    await realpath(await openPrivateFolder(own)),
    hash('sha256', `${node} ${name}`).slice(0, 16),
  )
}

/** Returns true for a path in the state directory of any user's mount. */
export const isOfVolumeMount = (path: string): boolean => path.includes('/mycelium-mounts-')

/** Returns the paths that the same mount has if root made it. */
export const filesOfRoot = ({ folder }: MountFiles): MountFiles =>
  filesIn(join(ROOT_FOLDER, basename(folder)))

/** Returns the paths of a mount's state files. */
export const filesIn = (folder: string) => ({
  folder,
  relay: join(folder, 'relay'),
  socket: join(folder, 'relay', 'nbd'),
  /** This file exists once the relay has given up. */
  failed: join(folder, 'failed'),
  /** The mount point of the FUSE server. `disk` is the volume inside it. */
  fuse: join(folder, 'fuse'),
  disk: join(folder, 'fuse', 'disk'),
  /** This file names the kernel's nbd device and the process that connected it. */
  device: join(folder, 'device'),
  /** The output of the background processes. */
  log: join(folder, 'log'),
})

export type MountFiles = Readonly<ReturnType<typeof filesIn>>
