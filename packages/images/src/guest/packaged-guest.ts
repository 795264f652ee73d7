import { mkdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { listTree } from '@mycelium/disk'
import type { CpioEntry } from '../core/cpio.ts'
import { withLibraries } from '../core/debian.ts'
import { guestEntries, type GuestProgram, programKernelArguments } from '../core/guest.ts'
import { staticProgram } from '../static-programs.ts'
import { prepareKernel } from './kernel.ts'
import { keepPrograms } from './keep-programs.ts'
import {
  type GuestImage,
  type BuildContext,
  packInitramfs,
  unpackPackages,
} from './build-context.ts'

/** A guest that runs one of the distribution's programs, and contains only it and its libraries. */
export interface PackagedGuest {
  /** The guest's name in the cache. */
  readonly name: string
  /** The packages that may contain the program. Those of its libraries are found automatically. */
  readonly packageNames: readonly [string, ...string[]]
  /** The program to run. Its first argument is its absolute path. */
  readonly program: GuestProgram
  /**
   * Additional kernel arguments.
   * @default none
   */
  readonly kernelSettings?: readonly string[]
}

/** The version of the cached directory. Increase it when the layout changes. */
const FORMAT = 1

export async function preparePackagedGuest(
  build: BuildContext,
  guest: PackagedGuest,
): Promise<GuestImage> {
  const { kernelPath, kernelPackage, modules } = await prepareKernel(build)
  const files = await build.cache.getOrBuild(
    `${guest.name}-packages-${FORMAT}-${build.architecture}`,
    (folder) => fetchProgram(folder, guest, build),
  )
  const init = await staticProgram('init', build)
  const { program } = guest
  const entries = guestEntries({ init, program, modules: await modules() })
  const initrdPath = await packInitramfs(build, guest.name, [
    ...entries,
    ...(await readTree(files, 'root')),
  ])
  const kernelArguments = programKernelArguments(build.architecture, guest.kernelSettings)
  return { kernelPath, initrdPath, kernelArguments, kernelPackage }
}

async function fetchProgram(
  folder: string,
  { packageNames, program }: PackagedGuest,
  build: BuildContext,
): Promise<void> {
  const download = join(folder, 'download')
  await mkdir(download)
  const [name] = packageNames
  const what = `${name} and its libraries`
  const { files } = await build.apt.download(what, download, async ({ depends }) => {
    const graph = await depends(name)
    return graph === '' ? [] : [withLibraries(packageNames, graph)]
  })
  const tree = join(download, 'tree')
  await unpackPackages(files, tree, build)
  const [path = ''] = program.arguments
  await keepPrograms({ tree, paths: [path], kept: folder }, build)
  await rm(download, { recursive: true })
}

/** Reads a directory as archive entries under `prefix`. */
export async function readTree(folder: string, prefix: string): Promise<CpioEntry[]> {
  const found = await listTree(folder)
  const paths = found.map((entry) => ({ entry, path: join(entry.parentPath, entry.name) }))
  // Sort, so that parents come first and the order is reproducible.
  paths.sort((left, right) => (left.path < right.path ? -1 : 1))
  return await Promise.all(
    paths.map(async ({ entry, path }): Promise<CpioEntry> => {
      const name = join(prefix, path.slice(folder.length))
      if (entry.isDirectory()) return { type: 'directory', path: name, mode: 0o755 }
      return { type: 'file', path: name, mode: 0o755, content: await readFile(path) }
    }),
  )
}
