/**
 * Stands in for Debian's servers, which the test LAN cannot reach. A fake apt names other versions
 * of the packages, and a cache of guests has the system that they would give.
 */
import { mkdir, readdir, readFile, symlink, writeFile } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { findNewestComposePackages, prepareComposeTree } from '@mycelium/images'

const BUSYBOX = 'tree/usr/bin/busybox'

/** Publishes a system, whose BusyBox is changed by `change`. Its init runs that program. */
type Publish = (version: number, change: (busybox: Buffer) => Buffer) => Promise<void>

/** It sets variables of this process, so call it before the daemons start. */
export async function useFakeDebian(folder: string): Promise<Publish> {
  const system = dirname((await prepareComposeTree({ renew: false })).treePath)
  const [real, cache, tools] = [dirname(system), join(folder, 'mycelium'), join(folder, 'apt')]
  for (const path of [cache, tools]) await mkdir(path)
  for (const name of await readdir(real)) await symlink(join(real, name), join(cache, name))
  const script = (name: string, text: string) =>
    writeFile(join(tools, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 })
  process.env['XDG_CACHE_HOME'] = folder
  process.env['DEBIAN_MIRROR'] = `file:${tools}`
  process.env['PATH'] = `${tools}:${process.env['PATH']}`
  return async (version, change) => {
    await script('apt-cache', 'echo Depends: linux-image-6.12.1-cloud')
    await script('apt-get', `echo "'file:/pool/updates/linux' linux_${version}.deb 1 SHA256:00"`)
    const packages = await findNewestComposePackages()
    const renamed = (name: string): string => join(cache, name.replace(/\w+$/, packages))
    const next = renamed(basename(system))
    await mkdir(dirname(join(next, BUSYBOX)), { recursive: true })
    await writeFile(join(next, BUSYBOX), change(await readFile(join(system, BUSYBOX))))
    for (const name of await readdir(system))
      if (name !== 'tree') await symlink(join(system, name), join(next, name))
    const disks = basename(system).replace('-system-', '-disks-')
    await symlink(join(real, disks), renamed(disks))
  }
}
