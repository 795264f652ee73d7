/** The root file system of the sample image with the distribution's PostgreSQL. */
import { cp, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { embed } from '@mycelium/interface/embed'
import { withLibraries } from '../core/debian.ts'
import type { AptQueries } from '../guest/apt.ts'
import type { BuildContext } from '../guest/build-context.ts'
import { keepPrograms } from '../guest/keep-programs.ts'
import { folderEntry, linkEntry, type RootEntry, writeEntries } from './root-folder.ts'

const HOME = '/var/lib/postgresql'
const PROGRAMS = ['postgres', 'initdb', 'psql']

const ENTRYPOINT = `#!/bin/sh\n${embed('./postgres-entrypoint.sh', import.meta.url)}\n`

export const POSTGRES_CONFIG: object = {
  Env: ['PATH=/usr/sbin:/usr/bin', `PGDATA=${HOME}/data`, 'PGUSER=postgres'],
  ...{ User: 'nobody', Entrypoint: ['entrypoint'], Cmd: ['postgres'], StopSignal: 'SIGINT' },
  ...{ Volumes: { [HOME]: {} }, ExposedPorts: { '5432/tcp': {} } },
}

/** Returns the names of the server's and the client's packages, with their libraries. */
export async function postgresPackages(known: AptQueries): Promise<string[]> {
  const version = /^Depends: postgresql-(\d+)/m.exec(await known.show('postgresql'))?.[1] ?? ''
  const names = [`postgresql-${version}`, `postgresql-client-${version}`]
  const graph = await known.depends(...names)
  // The JIT compiler only helps long queries, and is larger than everything else.
  return withLibraries(['busybox-static', 'tzdata', ...names], graph, ['libllvm'])
}

/** Copies PostgreSQL from the unpacked packages in `tree` to `kept`. */
export async function keepPostgres(
  { tree, kept }: { readonly tree: string; readonly kept: string },
  build: BuildContext,
): Promise<void> {
  const [version = ''] = await readdir(join(tree, 'usr/lib/postgresql'))
  const home = `usr/lib/postgresql/${version}`
  const paths = [
    ...PROGRAMS.map((name) => `${home}/bin/${name}`),
    ...['plpgsql', 'dict_snowball'].map((name) => `${home}/lib/${name}.so`),
  ]
  await keepPrograms({ tree, paths, kept }, build)
  for (const share of [`usr/share/postgresql/${version}`, 'usr/share/zoneinfo'])
    await cp(join(tree, share), join(kept, share), { recursive: true, verbatimSymlinks: true })
  const script = (name: string, text: string): RootEntry => ({
    type: 'file',
    path: `usr/bin/${name}`,
    mode: 0o755,
    content: Buffer.from(text),
  })
  await writeEntries(kept, [
    ...PROGRAMS.map((name) => linkEntry(`usr/bin/${name}`, `/${home}/bin/${name}`)),
    ...[HOME.slice(1), 'run/postgresql'].map((path) => folderEntry(path, 0o1777)),
    script('entrypoint', ENTRYPOINT),
    // initdb lists the locales with this program.
    script('locale', '#!/bin/sh\necho C\n'),
  ])
}
