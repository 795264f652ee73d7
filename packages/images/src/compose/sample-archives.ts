import { mkdir, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { withLibraries } from '../core/debian.ts'
import { exists } from '../guest/cache.ts'
import { keepPrograms } from '../guest/keep-programs.ts'
import {
  openBuildContext,
  type GuestImageInit,
  type BuildContext,
  nameOfContent,
  unpackPackages,
} from '../guest/build-context.ts'
import {
  archiveRoot,
  baseEntries,
  busyboxEntries,
  folderEntry,
  textEntry,
  writeEntries,
} from './root-folder.ts'
import { ADMINER_CONFIG, adminerPackages, keepAdminer } from './sample-adminer.ts'
import { keepPostgres, POSTGRES_CONFIG, postgresPackages } from './sample-postgres.ts'

export interface ContainerArchiveInit extends GuestImageInit {
  /** @default `mycelium-KIND:1` */
  readonly tag?: string
}

/** The version of the cached images. Increase it when their content changes. */
const FORMAT = 3

/** By default, nginx would close a client's connection after 1,000 requests or an hour. */
const NGINX_CONFIG = `user nobody nogroup;
events {}
http {
  access_log off;
  keepalive_requests 1000000;
  keepalive_time 24h;
  server { listen 80; root /usr/share/nginx/html; }
}
`

const SAMPLES = {
  busybox: { packages: [], programs: [], entries: [], config: { Cmd: ['sh'] } },
  redis: {
    packages: ['redis-server', 'redis-tools'],
    programs: ['usr/bin/redis-server', 'usr/bin/redis-cli'],
    entries: [],
    config: { Cmd: ['redis-server', '--protected-mode', 'no'], WorkingDir: '/data' },
  },
  nginx: {
    packages: ['nginx'],
    programs: ['usr/sbin/nginx'],
    entries: [
      textEntry('etc/nginx/nginx.conf', NGINX_CONFIG),
      textEntry('usr/share/nginx/html/index.html', 'Welcome to nginx!\n'),
      ...['var/lib/nginx', 'var/log/nginx'].map((path) => folderEntry(path)),
    ],
    config: { Cmd: ['nginx', '-g', 'daemon off;'], ExposedPorts: { '80/tcp': {} } },
  },
  postgres: { packages: [], programs: [], entries: [], config: POSTGRES_CONFIG },
  adminer: { packages: [], programs: [], entries: [], config: ADMINER_CONFIG },
} as const

/**
 * Builds a container image in the format of `docker save` from this distribution's packages, so
 * that drills and tests need no public registry. Every kind includes BusyBox with `sh`, `httpd`,
 * `nc` and `wget`.
 *
 * Rejects with `ERR_IMAGES_GUEST` and a suggested fix.
 */
export async function prepareContainerArchive(
  kind: 'busybox' | 'redis' | 'nginx' | 'postgres' | 'adminer',
  { tag = `mycelium-${kind}:1`, ...init }: ContainerArchiveInit = {},
): Promise<{ readonly archivePath: string; readonly tag: string }> {
  await using build = await openBuildContext(init)
  const { cache, architecture } = build
  const name = `${kind}-archive-${architecture}-${nameOfContent(tag)}-${FORMAT}`
  const folder = await cache.getOrBuild(name, async (empty) => {
    const root = await cache.getOrBuild(`${kind}-root-${architecture}-${FORMAT}`, (kept) =>
      fetchRoot(kind, kept, build),
    )
    const { config } = SAMPLES[kind]
    await archiveRoot({ root, archivePath: join(empty, `${kind}.tar`), tag, config }, build)
  })
  return { archivePath: join(folder, `${kind}.tar`), tag }
}

async function fetchRoot(
  kind: keyof typeof SAMPLES,
  kept: string,
  build: BuildContext,
): Promise<void> {
  const { packages, programs, entries } = SAMPLES[kind]
  const tree = join(kept, 'download')
  await mkdir(tree)
  const { files } = await build.apt.download(kind, tree, async (known) => {
    if (kind === 'postgres') return [await postgresPackages(known)]
    if (kind === 'adminer') return [await adminerPackages(known)]
    const graph = packages.length === 0 ? '' : await known.depends(...packages)
    return [withLibraries(['busybox-static', ...packages], graph)]
  })
  await unpackPackages(files, tree, build)
  await keepPrograms({ tree, paths: programs, kept }, build)
  if (kind === 'postgres') await keepPostgres({ tree, kept }, build)
  if (kind === 'adminer') await keepAdminer({ tree, kept }, build)
  await writeEntries(kept, [...baseEntries(), ...busyboxEntries(), ...entries])
  // Debian 13 and Ubuntu 24.04 have moved /bin into /usr.
  const from = (await exists(join(tree, 'bin/busybox'))) ? 'bin' : 'usr/bin'
  await rename(join(tree, from, 'busybox'), join(kept, 'usr/bin/busybox'))
  await rm(tree, { recursive: true })
}
