import { chmod, copyFile, lstat, mkdir, readFile, readlink } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { type ElfNeeds, readElfNeeds } from '../core/elf.ts'
import { brokenPackage, type GuestMaking } from './making.ts'

/** Links on the way to one file; Linux follows as many. */
const LINKS_MAX = 40

export interface Keeping {
  /** Where packages are unpacked. */
  readonly tree: string
  /** Of programs and libraries in it. */
  readonly paths: readonly string[]
  /** Where they and their libraries go. */
  readonly kept: string
}

/**
 * Copies programs and all libraries that they ask for. What they ask for is read in their files:
 * `ldd` would find those of this machine, and runs what it is asked about.
 */
export async function keepPrograms(
  { tree, paths, kept }: Keeping,
  making: GuestMaking,
): Promise<void> {
  const { libraryFolder } = making.names
  const places = [`lib/${libraryFolder}`, `usr/lib/${libraryFolder}`, 'lib', 'usr/lib']
  const keep = async (from: readonly string[], to: string): Promise<ElfNeeds> => {
    const source = await firstInside(tree, from)
    if (source === undefined) throw brokenPackage(making, `${to} is in none of the packages`)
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
  // A set visits what is added to it while it is walked through.
  for (const library of wanted) {
    const from = places.map((place) => join(place, library))
    const needs = await keep(from, join('lib', libraryFolder, library))
    for (const one of needs.libraries) wanted.add(one)
  }
}

/** Absolute path of the first of the files that is in the tree; there, links begin at its root. */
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

/** The command that runs a kept program with the libraries beside it, not those of this machine. */
export async function keptCommand(
  { kept, path }: { readonly kept: string; readonly path: string },
  { names }: GuestMaking,
): Promise<[string, ...string[]]> {
  const libraries = join(kept, 'lib', names.libraryFolder)
  // The C library names its loader too, and is read sooner than a large program.
  const { interpreter = '' } = readElfNeeds(await readFile(join(libraries, 'libc.so.6'))) ?? {}
  return [join(kept, interpreter), '--library-path', libraries, join(kept, path)]
}
