import { execFileSync } from 'node:child_process'
import { chmod, mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { openImageStore, prepareContainerArchive } from '@mycelium/images'

export const SHELL_PORT = 7_000
export const SHELL_READY = 'the shell listens'

/** The first line of each connection is a script, and the rest is that script's input. */
const SERVER = `mkdir -p /data; echo ${SHELL_READY}
exec nc -ll -p ${SHELL_PORT} -e sh -c 'read -r script; eval "$script" 2>&1'`
/** Dirty pages are written back within a second, also without a sync. */
const WRITEBACK = 'sysctl.vm.dirty_expire_centisecs=50 sysctl.vm.dirty_writeback_centisecs=25'
const SPARE_BYTES: number = 48 * 2 ** 20

export interface ShellGuest {
  readonly kernelPath: string
  readonly initrdPath: string
  readonly kernelArguments: string
  readonly diskPath?: string | undefined
}

/** Builds, in `folder`, a guest with BusyBox on an ext4 disk that runs its clients' scripts. */
export async function prepareShellGuest(folder: string): Promise<ShellGuest> {
  const archivePath = join(folder, 'container')
  await mkdir(archivePath)
  const { archivePath: busybox } = await prepareContainerArchive('busybox')
  execFileSync('tar', ['-xf', busybox, '-C', archivePath])
  const configPath = join(archivePath, 'config.json')
  const image = JSON.parse(await readFile(configPath, 'utf8')) as { readonly config: object }
  const config = { ...image.config, Cmd: ['sh', '-c', SERVER] }
  await chmod(configPath, 0o600)
  await writeFile(configPath, JSON.stringify({ ...image, config }))
  const store = await openImageStore({ folder: join(folder, 'images') })
  try {
    const disk = { spareBytes: SPARE_BYTES }
    await store.importImage('shell', { format: 'container', archivePath, disk })
    const guest = await store.openImage('shell')
    return { ...guest, kernelArguments: `${guest.kernelArguments} ${WRITEBACK}` }
  } finally {
    await store.stop()
  }
}
