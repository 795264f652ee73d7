/** Fetches HAProxy and acme.sh from Debian 13. */
import { rename } from 'node:fs/promises'
import { join } from 'node:path'
import { withLibraries } from '../core/debian.ts'
import {
  type BuildContext,
  nameOfContent,
  openBuildContext,
  unpackPackages,
} from '../guest/build-context.ts'
import { keepPrograms } from '../guest/keep-programs.ts'
import { type ComposeGuestInit, keptPackages, type Recipe } from './kept-packages.ts'
import { archiveRoot, baseEntries, busyboxEntries, textEntry, writeEntries } from './root-folder.ts'

/** The version of the cached directories. Increase it when their content changes. */
const FORMAT = 1

interface Program {
  readonly name: string
  readonly packages: readonly string[]
  /** Fills the cached directory from the unpacked packages. */
  readonly make: (tree: string, folder: string, build: BuildContext) => Promise<void>
}

/**
 * Builds a container image with HAProxy, OpenSSL and BusyBox, in the format of `docker save`.
 *
 * Rejects with `ERR_IMAGES_GUEST` and a suggested fix.
 */
export async function prepareProxyArchive(
  tag: string,
  init: ComposeGuestInit = {},
): Promise<{ readonly archivePath: string }> {
  const make: Program['make'] = async (tree, folder, build) => {
    const root = `${tree}.root`
    const paths = ['usr/sbin/haproxy', 'usr/bin/openssl', 'usr/bin/busybox']
    await keepPrograms({ tree, paths, kept: root }, build)
    const settings = textEntry('usr/lib/ssl/openssl.cnf', '')
    await writeEntries(root, [...baseEntries(), ...busyboxEntries(), settings])
    await archiveRoot({ root, archivePath: join(folder, 'proxy.tar'), tag, config: {} }, build)
  }
  const packages = ['haproxy', 'openssl', 'busybox-static']
  const folder = await prepare({ name: `proxy-${nameOfContent(tag)}`, packages, make }, init)
  return { archivePath: join(folder, 'proxy.tar') }
}

/**
 * Returns a directory with the script `acme.sh`, and with its DNS providers in `dnsapi`.
 *
 * Rejects with `ERR_IMAGES_GUEST` and a suggested fix.
 */
export async function prepareAcmeScripts(
  init: ComposeGuestInit = {},
): Promise<{ readonly folder: string }> {
  const make: Program['make'] = async (tree, folder) => {
    for (const name of ['acme.sh', 'dnsapi'])
      await rename(join(tree, 'usr/share/acme.sh', name), join(folder, name))
  }
  return { folder: await prepare({ name: 'acme', packages: ['acme.sh'], make }, init) }
}

async function prepare({ name, packages, make }: Program, init: ComposeGuestInit): Promise<string> {
  await using build = await openBuildContext(init)
  const recipe: Recipe = {
    title: packages[0] ?? name,
    prefix: `${name}-${build.architecture}-${FORMAT}.`,
    format: FORMAT,
    choose: async (known) => [withLibraries(packages, await known.depends(...packages))],
    make: async ({ files }, { folder, temporary }) => {
      const tree = join(temporary, 'tree')
      await unpackPackages(files, tree, build)
      await make(tree, folder, build)
    },
  }
  return await keptPackages(recipe, build, init)
}
