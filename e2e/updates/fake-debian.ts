/**
 * Stands in for Debian's servers, which the test LAN cannot reach. A fake apt names other versions
 * of the packages, and a cache of guests has the system that they would give.
 */
import { mkdir, readdir, readFile, symlink, writeFile } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { findNewestComposePackages, prepareComposeTree } from '@mycelium/images'

const BUSYBOX = 'tree/usr/bin/busybox'

/** Publishes a system with another BusyBox, which is the program that its init runs. */
type Publish = (version: number, how: 'good' | 'broken') => Promise<void>

/** Fills a new directory with links to all that `from` has, except one file below it. */
async function linkAllBut(path: string, { from, to }: Record<'from' | 'to', string>) {
  const [own = '', ...rest] = path.split('/')
  await mkdir(to)
  for (const name of await readdir(from))
    if (name !== own) await symlink(join(from, name), join(to, name))
  if (rest.length > 0)
    await linkAllBut(rest.join('/'), { from: join(from, own), to: join(to, own) })
}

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
  return async (version, how) => {
    await script('apt-cache', 'echo Depends: linux-image-6.12.1-cloud')
    await script('apt-get', `echo "'file:/pool/updates/linux' linux_${version}.deb 1 SHA256:00"`)
    const packages = await findNewestComposePackages()
    const renamed = (name: string): string => join(cache, name.replace(/\w+$/, packages))
    const next = renamed(basename(system))
    await linkAllBut(BUSYBOX, { from: system, to: next })
    const original = join(system, BUSYBOX)
    // The build of a guest runs its BusyBox, so the broken one must work on this machine.
    const busybox =
      how === 'good'
        ? Buffer.concat([await readFile(original), Buffer.of(0)])
        : `#!${original} sh\nexec '${original}' "$@"\n`
    await writeFile(join(next, BUSYBOX), busybox, { mode: 0o755 })
    const disks = basename(system).replace('-system-', '-disks-')
    await symlink(join(real, disks), renamed(disks))
  }
}
