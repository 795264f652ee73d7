/** The root file system of the sample image with Adminer, a web application for PostgreSQL. */
import { cp, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { withLibraries } from '../core/debian.ts'
import type { AptQueries } from '../guest/apt.ts'
import type { BuildContext } from '../guest/build-context.ts'
import { keepPrograms } from '../guest/keep-programs.ts'
import { linkEntry, writeEntries } from './root-folder.ts'

const EXTENSIONS = ['pgsql', 'ctype']

export const ADMINER_CONFIG: object = {
  Cmd: [
    ...['php', ...EXTENSIONS.map((name) => `-dextension=${name}`), '-dsession.save_path=/tmp'],
    ...['-S', '0.0.0.0:8080', '-t', '/usr/share/adminer/adminer'],
  ],
  ...{ User: 'nobody', StopSignal: 'SIGINT', ExposedPorts: { '8080/tcp': {} } },
}

/** Returns the names of Adminer's and PHP's packages, with their libraries. */
export async function adminerPackages(known: AptQueries): Promise<string[]> {
  const php = /^Depends: (php[\d.]+)-cli/m.exec(await known.show('php-cli'))?.[1] ?? ''
  const names = ['cli', 'common', 'pgsql'].map((part) => `${php}-${part}`)
  const graph = await known.depends(...names)
  return [...withLibraries(['busybox-static', ...names], graph), 'adminer', 'tzdata']
}

/** Copies Adminer and PHP from the unpacked packages in `tree` to `kept`. */
export async function keepAdminer(
  { tree, kept }: { readonly tree: string; readonly kept: string },
  build: BuildContext,
): Promise<void> {
  const find = async (folder: string, name: RegExp): Promise<string> =>
    `${folder}/${(await readdir(join(tree, folder))).find((one) => name.test(one))}`
  const program = await find('usr/bin', /^php[\d.]+$/)
  const modules = await find('usr/lib/php', /^\d{8}$/)
  const paths = [program, ...EXTENSIONS.map((name) => `${modules}/${name}.so`)]
  await keepPrograms({ tree, paths, kept }, build)
  for (const share of ['usr/share/adminer', 'usr/share/zoneinfo'])
    await cp(join(tree, share), join(kept, share), { recursive: true, verbatimSymlinks: true })
  await writeEntries(kept, [linkEntry('usr/bin/php', `/${program}`)])
}
