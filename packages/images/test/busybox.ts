import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { openBuildContext, unpackPackages } from '../src/guest/build-context.ts'

/** All programs that a small container needs, in one static file; downloaded once. */
export async function busybox(): Promise<Buffer> {
  await using making = await openBuildContext({})
  const name = `test-busybox-${making.architecture}`
  const folder = await making.cache.getOrBuild(name, async (empty) => {
    const { files } = await making.apt.download('busybox', empty, () => [['busybox-static']])
    await unpackPackages(files, empty, making)
  })
  // Debian 13 and Ubuntu 24.04 have moved /bin into /usr.
  return await readFile(join(folder, 'bin/busybox')).catch(() =>
    readFile(join(folder, 'usr/bin/busybox')),
  )
}
