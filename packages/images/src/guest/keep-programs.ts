import { chmod, copyFile, lstat, mkdir, readFile, readlink } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { type ElfNeeds, readElfNeeds } from '../core/elf.ts'
import { brokenPackage, type BuildContext } from './build-context.ts'

/** The maximum number of symlinks followed in one path, as in Linux. */
const LINKS_MAX = 40

export interface KeepProgramsInit {
  /** The directory in which the packages are unpacked. */
  readonly tree: string
  /** The programs and libraries to copy, relative to `tree`. */
  readonly paths: readonly string[]
  /** The destination for them and their libraries. */
  readonly kept: string
}

/**
 * Copies programs and all libraries that they need. Dependencies are read from the ELF files,
 * because `ldd` would find this machine's libraries and may run the program.
 */
export async function keepPrograms(
  { tree, paths, kept }: KeepProgramsInit,
  build: BuildContext,
): Promise<void> {
  const { libraryFolder } = build.names
  const directories = [`lib/${libraryFolder}`, `usr/lib/${libraryFolder}`, 'lib', 'usr/lib']
  const keep = async (from: readonly string[], to: string): Promise<ElfNeeds> => {
    const source = await firstInside(tree, from)
    if (source === undefined) throw brokenPackage(build, `${to} is in none of the packages`)
    const target = join(kept, to)
    await mkdir(dirname(target), { recursive: true })
    await copyFile(source, target)
    await chmod(target, 0o755)
    return readElfNeeds(await readFile(target)) ?? { libraries: [] }
  }
  const wanted = new Set<string>()
  for (const path of paths) {
    const { interpreter, libraries } = await keep([path], path)
    for (const library of libraries) wanted.add(library)
    if (interpreter !== undefined) await keep([interpreter, join('usr', interpreter)], interpreter)
  }
  // Iterating over a set also visits the elements that are added meanwhile.
  for (const library of wanted) {
    const from = directories.map((directory) => join(directory, library))
    const needs = await keep(from, join('lib', libraryFolder, library))
    for (const one of needs.libraries) wanted.add(one)
  }
}

/**
 * Returns the absolute path of the first file that exists in the tree. Symlinks are resolved from
 * the tree's root.
 */
async function firstInside(tree: string, paths: readonly string[]): Promise<string | undefined> {
  for (let path of paths) {
    for (let links = 0; links < LINKS_MAX; links++) {
      const found = await lstat(join(tree, path)).catch(() => undefined)
      if (found?.isFile()) return join(tree, path)
      if (!found?.isSymbolicLink()) break
      path = resolve('/', dirname(path), await readlink(join(tree, path)))
    }
  }
  return undefined
}

/**
 * Returns a command that runs a copied program with its own libraries instead of this machine's.
 */
export async function keptCommand(
  { kept, path }: { readonly kept: string; readonly path: string },
  { names }: BuildContext,
): Promise<[string, ...string[]]> {
  const libraries = join(kept, 'lib', names.libraryFolder)
  // The C library also names the loader, and is quicker to read than a large program.
  const { interpreter = '' } = readElfNeeds(await readFile(join(libraries, 'libc.so.6'))) ?? {}
  return [join(kept, interpreter), '--library-path', libraries, join(kept, path)]
}
