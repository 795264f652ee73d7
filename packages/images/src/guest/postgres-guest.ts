import {
  appendFile,
  chmod,
  chown,
  cp,
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  rename,
  rm,
  symlink,
  writeFile,
} from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { hostArchitecture } from '../architecture.ts'
import { withLibraries } from '../core/debian.ts'
import { readElfNeeds } from '../core/elf.ts'
import { guestEntries, programKernelArguments } from '../core/guest.ts'
import { packDisk } from '../import/pack.ts'
import { staticProgram } from '../static-programs.ts'
import { treeOfFolder } from './folder-tree.ts'
import { keepPrograms } from './keep-programs.ts'
import { prepareKernel } from './kernel.ts'
import {
  openBuildContext,
  brokenPackage,
  type GuestImage,
  type GuestImageInit,
  type BuildContext,
  packInitramfs,
  unpackPackages,
} from './build-context.ts'
import { runTool } from './tools.ts'

/** The version of the cached disk. Increase it when the content changes. */
const FORMAT = 2
/** Debian's and Ubuntu's nobody and nogroup. PostgreSQL does not run as root. */
const NOBODY = 65_534
const DATA = 'var/lib/postgresql'
/** The free space on the disk. */
const SPARE_BYTES = 268_435_456

const SETTINGS = `
listen_addresses = '*'
unix_socket_directories = '/tmp'
timezone = 'GMT'
log_timezone = 'GMT'
jit = off
shared_buffers = 32MB
min_wal_size = 32MB
max_wal_size = 64MB
# After a crash: one flush, instead of one for each of a thousand files.
recovery_init_sync_method = syncfs
`
const ACCESS = 'local all all trust\nhost all all all trust\n'

/**
 * Prepares a guest that runs the distribution's unmodified PostgreSQL, with its files on a disk. It
 * listens on port 5432 of all its addresses, and anyone who can reach it may connect as `postgres`.
 * It is ready when it prints `database system is ready to accept connections`. 256 MiB of memory
 * are enough to start with.
 *
 * Only this machine's architecture is supported, because the database is initialized here.
 *
 * Rejects with `ERR_IMAGES_GUEST` or `ERR_IMAGES_NO_COMPILER`, each with a suggested fix.
 */
export async function preparePostgresGuest(
  init: GuestImageInit = {},
): Promise<GuestImage & { readonly diskPath: string }> {
  await using build = await openBuildContext(init)
  if (build.architecture !== hostArchitecture()) {
    throw new RangeError(`architecture must be ${hostArchitecture()}, got ${build.architecture}`)
  }
  const { kernelPath, kernelPackage, modules } = await prepareKernel(build)
  const folder = await build.cache.getOrBuild(
    `postgres-disk-${FORMAT}-${build.architecture}`,
    async (empty) => {
      // Work outside the cache, which the user `nobody`, who creates the database, cannot access.
      const work = await mkdtemp(join(tmpdir(), 'mycelium-postgres-'))
      try {
        await chmod(work, 0o755)
        await makeDisk(work, empty, build)
      } finally {
        await rm(work, { recursive: true })
      }
    },
  )
  const user = { uid: NOBODY, gid: NOBODY }
  const program = { arguments: ['/usr/bin/postgres', '-D', `/${DATA}`], user }
  const parts = { init: await staticProgram('init', build), program, disk: '/dev/vda' }
  const entries = guestEntries({ ...parts, modules: await modules() })
  return {
    kernelPath,
    initrdPath: await packInitramfs(build, 'postgres', entries),
    diskPath: join(folder, 'disk'),
    kernelArguments: programKernelArguments(build.architecture),
    kernelPackage,
  }
}

async function makeDisk(work: string, folder: string, build: BuildContext): Promise<void> {
  const [tree, root] = [join(work, 'tree'), join(work, 'root')]
  await mkdir(join(root, 'usr/bin'), { recursive: true })
  await mkdir(join(root, 'tmp'))
  await chmod(join(root, 'tmp'), 0o1777)
  await fetchPackages(work, tree, build)
  const programs = 'usr/lib/postgresql'
  const [version] = await readdir(join(tree, programs))
  if (version === undefined) throw brokenPackage(build, 'the package holds no PostgreSQL')
  const home = join(programs, version)
  const libraries = (await readdir(join(tree, home, 'lib'))).filter(
    (name) => name.endsWith('.so') && !name.startsWith('llvmjit'),
  )
  const paths = [
    ...['bin/postgres', 'bin/initdb'].map((name) => join(home, name)),
    ...libraries.map((name) => join(home, 'lib', name)),
  ]
  await keepPrograms({ tree, paths, kept: root }, build)
  for (const share of [join('usr/share/postgresql', version), 'usr/share/zoneinfo']) {
    await cp(join(tree, share), join(root, share), { recursive: true, verbatimSymlinks: true })
  }
  await makeDatabase(root, home, build)
  await symlink(
    join('..', home.replace(/^usr\//, ''), 'bin/postgres'),
    join(root, 'usr/bin/postgres'),
  )
  const { root: files, pathOf } = await treeOfFolder(root, (path) => {
    return path.startsWith(DATA) ? { uid: NOBODY, gid: NOBODY } : { uid: 0, gid: 0 }
  })
  const workspace = { folder, freeBytes: Number.MAX_SAFE_INTEGER, build }
  await chmod(await packDisk(workspace, { root: files, pathOf }, SPARE_BYTES), 0o644)
}

async function fetchPackages(work: string, tree: string, build: BuildContext): Promise<void> {
  const download = join(work, 'download')
  await mkdir(download)
  const what = 'postgresql and its libraries'
  const { files } = await build.apt.download(what, download, async (known) => {
    const name = /^Depends: (postgresql-\d+)/m.exec(await known.show('postgresql'))?.[1]
    if (name === undefined) return []
    // The JIT compiler only helps long queries, and is larger than everything else.
    return [withLibraries([name, 'tzdata'], await known.depends(name), ['libllvm'])]
  })
  await unpackPackages(files, tree, build)
}

/**
 * Creates an empty database with the guest's own programs and libraries, which this machine may
 * lack. They are run through the guest's loader, with an explicit library path.
 */
async function makeDatabase(root: string, home: string, build: BuildContext): Promise<void> {
  const [initdb, postgres] = ['initdb', 'postgres'].map((name) => join(root, home, 'bin', name))
  const data = join(root, DATA)
  if (initdb === undefined || postgres === undefined) return
  const { interpreter = '' } = readElfNeeds(await readFile(postgres)) ?? {}
  const libraries = join(root, 'lib', build.names.libraryFolder)
  const load = [join(root, interpreter), '--library-path', libraries, '--argv0']
  // initdb runs the file named postgres next to it, so replace that with a wrapper.
  await rename(postgres, `${postgres}.kept`)
  const script = `#!/bin/sh\nexec ${load.join(' ')} "$0" "$0.kept" "$@"\n`
  await writeFile(postgres, script, { mode: 0o755 })
  await mkdir(dirname(data), { recursive: true })
  await mkdir(data, { mode: 0o700 })
  const isRoot = process.geteuid?.() === 0
  if (isRoot) await chown(data, NOBODY, NOBODY)
  const result = await runTool(
    'setpriv',
    [
      ...(isRoot ? [`--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups'] : []),
      ...['--pdeathsig=KILL', ...load, initdb, initdb, '--pgdata', data, '--username=postgres'],
      ...['--auth=trust', '--locale=C', '--encoding=UTF8', '--no-sync', '--no-instructions'],
    ],
    { ...build.init, cwd: '/' },
  )
  if (result.exitCode !== 0) throw brokenPackage(build, `initdb: ${result.complaint}`)
  await rename(`${postgres}.kept`, postgres)
  await appendFile(join(data, 'postgresql.conf'), SETTINGS)
  await writeFile(join(data, 'pg_hba.conf'), ACCESS)
  await rm(initdb)
}
