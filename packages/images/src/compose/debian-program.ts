import {
  type BuildContext,
  type GuestImageInit,
  openBuildContext,
  unpackPackages,
} from '../guest/build-context.ts'
import { keepPrograms, keptCommand } from '../guest/keep-programs.ts'
import { createDebianDownloads } from './debian-downloads.ts'
import { type ComposeGuestInit, keptPackages, type Recipe } from './kept-packages.ts'

/** The version of the cached directories. Increase it when their layout changes. */
const FORMAT = 1

export interface DebianProgram {
  /** Its name in messages. */
  readonly title: string
  readonly debianPackage: string
  /** Its path in that package. */
  readonly path: string
  /** The packages of the libraries that it needs besides the C library. */
  readonly libraries?: readonly string[]
}

/** Returns the recipe for a directory with a program of Debian 13 and its libraries. */
export function programRecipe(
  { title, debianPackage, path, libraries = [] }: DebianProgram,
  build: BuildContext,
): Recipe {
  const name = `${title.toLowerCase()}-program-${build.architecture}-${FORMAT}`
  return {
    title,
    prefix: `${name}.`,
    others: [name], // Earlier releases added no hash.
    format: FORMAT,
    choose: () => [[debianPackage, 'libc6', ...libraries]],
    make: async ({ files }, { folder: kept, temporary: tree }) => {
      await unpackPackages(files, tree, build)
      await keepPrograms({ tree, paths: [path], kept }, build)
    },
  }
}

/** Prepares any program of Debian 13, as {@link prepareWireGuardProgram} does for one. */
export async function prepareDebianProgram(
  program: DebianProgram,
  init: Omit<GuestImageInit, 'architecture'> & Pick<ComposeGuestInit, 'renew'> = {},
): Promise<{ readonly command: readonly [string, ...string[]] }> {
  await using build = await openBuildContext(init)
  const kept = await keptPackages(programRecipe(program, build), build, init)
  return { command: await keptCommand({ kept, path: program.path }, build) }
}

/**
 * Prepares Debian's wireguard-go to run on this machine. `command` has the ELF loader,
 * `--library-path`, the directory of the libraries, and the program.
 *
 * Rejects with `ERR_IMAGES_GUEST` and a suggested fix.
 */
export async function prepareWireGuardProgram(
  init: Omit<GuestImageInit, 'architecture'> & Pick<ComposeGuestInit, 'renew'> = {},
): Promise<{ readonly command: readonly [string, ...string[]] }> {
  const program = { debianPackage: 'wireguard-go', path: 'usr/bin/wireguard-go' }
  return await prepareDebianProgram({ ...program, title: 'WireGuard' }, init)
}

/**
 * Unpacks one package of Debian 13 into the cache, and returns the directory of its files.
 *
 * Rejects with `ERR_IMAGES_GUEST` and a suggested fix.
 */
export async function prepareDebianPackage(
  name: string,
  init: GuestImageInit = {},
): Promise<string> {
  await using build = await openBuildContext(init)
  const key = `${name}-package-${build.architecture}-${FORMAT}`
  return await build.cache.getOrBuild(key, async (empty) => {
    await using apt = createDebianDownloads(build)
    await unpackPackages((await apt.download(name, empty, () => [[name]])).files, empty, build)
  })
}
