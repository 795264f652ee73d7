import { mkdir, mkdtemp, readdir, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { keepKernel } from '../../src/guest/kernel.ts'
import { openBuildContext } from '../../src/guest/build-context.ts'

it("does not follow a package's symlinks into host directories", async () => {
  const folder = await mkdtemp(join(tmpdir(), 'keep-kernel-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  for (const path of ['tree/boot/vmlinuz-1', 'tree/lib/virtio.ko', 'private/ext4.ko']) {
    await mkdir(dirname(join(folder, path)), { recursive: true })
    await writeFile(join(folder, path), '')
  }
  await symlink(join(folder, 'private'), join(folder, 'tree/lib/private'))
  await using build = await openBuildContext({ cacheFolder: join(folder, 'cache') })
  await keepKernel({ tree: join(folder, 'tree'), folder, kernelPackage: 'linux' }, build)
  expect(await readdir(join(folder, 'modules'))).toEqual(['virtio.ko'])
})
