/** Builds the Compose guest's system: it unpacks Debian packages and replays their installation. */
import { copyFile, mkdir, readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { hostArchitecture } from '../architecture.ts'
import { debianNames, kernelPackages, withLibraries } from '../core/debian.ts'
import { GuestImageError } from '../errors.ts'
import { exists } from '../guest/cache.ts'
import { keptCommand } from '../guest/keep-programs.ts'
import { keepKernel } from '../guest/kernel.ts'
import {
  openBuildContext,
  type BuildContext,
  runOrFail,
  unpackPackages,
} from '../guest/build-context.ts'
import { type ComposeGuestInit, keptPackages, type Recipe } from './kept-packages.ts'
import {
  archiveRoot,
  baseEntries,
  busyboxEntries,
  folderEntry,
  linkEntry,
  type RootEntry,
  textEntry,
  writeEntries,
} from './root-folder.ts'

/** The version of the cached directory. Increase it when the content changes. */
const FORMAT = 3

/** The packages to unpack. Their libraries are added automatically. */
const PACKAGES = [
  ...['docker.io', 'docker-compose', 'containerd', 'crun', 'runc', 'tini', 'iptables', 'netbase'],
  ...['busybox-static', 'e2fsprogs', 'kmod', 'liblzma5', 'netcat-openbsd', 'gpiod'],
  ...['openssl', 'ca-certificates', 'tzdata', 'rsync'],
]

/** The paths under /usr that are removed. */
const UNUSED = [
  'bin/ctr',
  'bin/containerd-shim',
  'bin/containerd-shim-runc-v1',
  'share',
  'lib/systemd',
]
/** The driver directories to keep. The others are for hardware that the guest lacks. */
const DRIVERS = new Set(['acpi', 'block', 'char', 'input', 'net', 'nvdimm', 'virtio'])
const OWN = 'usr/lib/mycelium'

const ENGINE_SETTINGS = {
  // Each health check starts the runtime (ADR 38). Builds need runc.
  'default-runtime': 'crun',
  runtimes: { crun: { path: '/usr/bin/crun' } },
  'exec-opts': ['native.cgroupdriver=cgroupfs'],
  'log-driver': 'local',
  'log-opts': { 'max-size': '10m', 'max-file': '3' },
  'userland-proxy': false,
}

/** Returns the entries of the guest's root file system outside /usr. */
export function rootEntries(): RootEntry[] {
  return [
    ...baseEntries(),
    ...['ssl', 'docker', 'protocols', 'mke2fs.conf', 'localtime'].map((name) =>
      linkEntry(`etc/${name}`, `../${OWN}/${name}`),
    ),
    textEntry('etc/timezone', 'Etc/UTC\n'),
  ]
}

/**
 * Prepares the Compose guest's root file system as a directory, to run the same engine without a
 * guest. Do not modify it.
 *
 * Rejects with `ERR_IMAGES_GUEST` and a suggested fix.
 */
export async function prepareComposeTree(
  init: ComposeGuestInit = {},
): Promise<{ readonly treePath: string }> {
  await using build = await openBuildContext(init)
  return { treePath: join(await prepareSystem(build, init), 'tree') }
}

/**
 * @returns a directory with a kernel and `tree`, whose name ends with a hash of the package
 * versions
 */
export async function prepareSystem(build: BuildContext, init: ComposeGuestInit): Promise<string> {
  return await keptPackages(systemRecipe(build), build, init)
}

export function systemRecipe(build: BuildContext): Recipe {
  const { kernelMetaPackage } = debianNames(build.architecture, 'debian', false)
  return {
    title: 'the container engine and its kernel',
    prefix: systemPrefixOf(build),
    format: FORMAT,
    choose: async (known) => {
      const others = withLibraries(PACKAGES, await known.depends(...PACKAGES))
      const kernels = kernelPackages(await known.show(kernelMetaPackage))
      return kernels.slice(0, 1).map((kernel) => [kernel, ...others])
    },
    make: async ({ names: [kernelPackage = ''], files }, { folder, temporary }) => {
      build.init.onProgress?.('unpacking the container engine')
      const tree = join(folder, 'tree')
      await unpackPackages(files, tree, build)
      await keepKernel({ tree, folder, kernelPackage }, build)
      await install(tree, build)
      await indexModules(tree, build)
      const root = join(temporary, 'tools')
      await writeEntries(root, rootEntries())
      const archivePath = join(tree, 'usr/share/mycelium/tools.tar')
      await archiveRoot({ root, archivePath, tag: 'mycelium-tools:latest', config: {} }, build)
    },
  }
}

export function systemPrefixOf({ architecture }: BuildContext): string {
  return `compose-system-${architecture}-${FORMAT}.`
}

/** Moves everything that the guest needs into /usr. */
async function install(tree: string, { names }: BuildContext): Promise<void> {
  await mkdir(join(tree, OWN))
  for (const name of ['protocols', 'mke2fs.conf']) {
    await copyFile(join(tree, 'etc', name), join(tree, OWN, name))
  }
  await copyFile(join(tree, 'usr/share/zoneinfo/Etc/UTC'), join(tree, OWN, 'localtime'))
  const authorities = join(tree, 'usr/share/ca-certificates/mozilla')
  const certificates = await Promise.all(
    (await readdir(authorities)).sort().map((name) => readFile(join(authorities, name), 'utf8')),
  )
  const unused = [
    ...(await readdir(tree)).filter((name) => name !== 'usr'),
    ...[...UNUSED, `lib/${names.libraryFolder}/gconv`].map((path) => join('usr', path)),
  ]
  for (const path of unused) await rm(join(tree, path), { recursive: true, force: true })
  await writeEntries(tree, [
    textEntry(`${OWN}/ssl/certs/ca-certificates.crt`, certificates.join('\n')),
    textEntry(`${OWN}/docker/daemon.json`, JSON.stringify(ENGINE_SETTINGS)),
    ...['iptables', 'ip6tables'].map((name) => linkEntry(`usr/sbin/${name}`, 'xtables-nft-multi')),
    ...['dev', 'proc', 'sys', `${OWN}/ssl`, `${OWN}/ssl/certs`].map((name) => folderEntry(name)),
    ...rootEntries(),
    ...busyboxEntries(),
  ])
}

const DEPMOD = '/sbin/depmod'

async function indexModules(tree: string, build: BuildContext): Promise<void> {
  const [version = ''] = await readdir(join(tree, 'usr/lib/modules'))
  const drivers = join(tree, 'usr/lib/modules', version, 'kernel/drivers')
  for (const name of await readdir(drivers)) {
    if (!DRIVERS.has(name)) await rm(join(drivers, name), { recursive: true })
  }
  await rm(join(drivers, 'net/ethernet'), { recursive: true, force: true })
  // Use the guest's own depmod if it can run here, since this machine may not have one.
  const isForeign = build.architecture !== hostArchitecture()
  if (isForeign && !(await exists(DEPMOD))) {
    throw new GuestImageError({ reason: `${DEPMOD} is missing`, fix: 'sudo apt-get install kmod' })
  }
  const depmod = isForeign
    ? [DEPMOD]
    : await keptCommand({ kept: tree, path: 'usr/sbin/depmod' }, build)
  await runOrFail([...depmod, '-b', tree, version], build)
}
