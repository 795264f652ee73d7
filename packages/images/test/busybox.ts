import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { openBuildContext, unpackPackages } from '../src/guest/build-context.ts'

/** Returns a static BusyBox, which has all that a small container needs. It is downloaded once. */
export async function busybox(): Promise<Buffer> {
  await using build = await openBuildContext({})
  const name = `test-busybox-${build.architecture}`
  const folder = await build.cache.getOrBuild(name, async (empty) => {
    const { files } = await build.apt.download('busybox', empty, () => [['busybox-static']])
    await unpackPackages(files, empty, build)
  })
  // Debian 13 and Ubuntu 24.04 have moved /bin into /usr.
  return await readFile(join(folder, 'bin/busybox')).catch(() =>
    readFile(join(folder, 'usr/bin/busybox')),
  )
}
