import { chmod, copyFile, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { listTree } from '@mycelium/disk'
import { moduleName } from '../core/boot-modules.ts'
import { KERNEL_MODULES, kernelPackages } from '../core/debian.ts'
import type { KernelModule } from '../core/guest.ts'
import { brokenPackage, type BuildContext, unpackPackages } from './build-context.ts'

export interface Kernel {
  readonly kernelPath: string
  readonly kernelPackage: string
  /** Returns the modules for the network card, the disk and the balloon, in load order. */
  modules(): Promise<readonly KernelModule[]>
}

/** The version of the cached directory. Increase it when the layout changes. */
const FORMAT = 1

/** Returns the distribution's kernel for VMs, and downloads it if it is not cached. */
export async function prepareKernel(build: BuildContext): Promise<Kernel> {
  const name = `guest-kernel-${FORMAT}-${build.architecture}`
  return await readKernel(await build.cache.getOrBuild(name, (empty) => fetchKernel(empty, build)))
}

/** @param folder - a directory filled by {@link keepKernel} */
export async function readKernel(folder: string): Promise<Kernel> {
  const modulesFolder = join(folder, 'modules')
  return {
    kernelPath: join(folder, 'vmlinuz'),
    kernelPackage: (await readFile(join(folder, 'kernel-package'), 'utf8')).trim(),
    modules: async () => {
      const names = await readdir(modulesFolder)
      return await Promise.all(
        KERNEL_MODULES.flatMap((one) => names.filter((file) => moduleName(file) === one)).map(
          async (file) => ({ name: file, content: await readFile(join(modulesFolder, file)) }),
        ),
      )
    },
  }
}

async function fetchKernel(folder: string, build: BuildContext): Promise<void> {
  const { kernelMetaPackage } = build.names
  const download = join(folder, 'download')
  await mkdir(download)
  const { names, files } = await build.apt.download(
    `the kernel of ${kernelMetaPackage}`,
    download,
    async (apt) => kernelPackages(await apt.show(kernelMetaPackage)).map((name) => [name]),
  )
  const tree = join(download, 'tree')
  await unpackPackages(files, tree, build)
  await keepKernel({ tree, folder, kernelPackage: names.join() }, build)
  await rm(download, { recursive: true })
}

/** Copies the kernel and its modules from the `tree` in which the package is unpacked. */
export async function keepKernel(
  { tree, folder, kernelPackage }: Readonly<Record<'tree' | 'folder' | 'kernelPackage', string>>,
  build: BuildContext,
): Promise<void> {
  const boot = join(tree, 'boot')
  const image = (await readdir(boot)).find((name) => name.startsWith('vmlinuz-'))
  if (image === undefined) throw brokenPackage(build, `${kernelPackage} holds no kernel`)
  await copyReadable(join(boot, image), join(folder, 'vmlinuz'))
  await mkdir(join(folder, 'modules'))
  // Some symlinks of the package lead into this machine's /etc, and must not be followed.
  for (const { name, parentPath } of await listTree(tree)) {
    if (!/\.ko(\.\w+)?$/.test(name) || !KERNEL_MODULES.includes(moduleName(name))) continue
    await copyReadable(join(parentPath, name), join(folder, 'modules', name))
  }
  await writeFile(join(folder, 'kernel-package'), `${kernelPackage}\n`)
}

export async function copyReadable(from: string, to: string): Promise<void> {
  await copyFile(from, to)
  await chmod(to, 0o644)
}
