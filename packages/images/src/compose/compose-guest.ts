import { chmod, readFile, stat, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { constants } from 'node:zlib'
import type { CpioEntry } from '../core/cpio.ts'
import { guestEntries, programKernelArguments } from '../core/guest.ts'
import { MAPPED_STEP_BYTES, mappedDiskHeader } from '../core/mapped-disk.ts'
import { treeOfFolder } from '../guest/folder-tree.ts'
import { readKernel } from '../guest/kernel.ts'
import {
  openBuildContext,
  type GuestImage,
  type BuildContext,
  packInitramfs,
} from '../guest/build-context.ts'
import { readTree } from '../guest/packaged-guest.ts'
import { packDisk } from '../import/pack.ts'
import { SOURCES_FOLDER, staticProgram } from '../static-programs.ts'
import { prepareBootFiles } from './boot-files.ts'
import { prepareSystem, rootEntries, systemRecipe } from './compose-tree.ts'
import { createDebianDownloads } from './debian-downloads.ts'
import {
  type ComposeGuestInit,
  type NewestPackagesInit,
  newestPackagesOf,
} from './kept-packages.ts'
import { folderEntry } from './root-folder.ts'

export interface ComposeGuest extends GuestImage {
  /** The first disk, a blank data disk. The guest accepts any size from 256 MiB. */
  readonly diskPath: string
  /**
   * The second disk, read-only. It holds the engine and the modules for this exact kernel. If the
   * machine has the same file as an NVDIMM too, the guest maps it instead of caching it.
   */
  readonly systemDiskPath: string
  /** When its packages were last known to be Debian's newest, in milliseconds since 1970. */
  readonly checkedAt?: number
  /** A hash of the versions of its packages, which is the same on all machines. */
  readonly packages?: string
}

const BLANK_BYTES = 1_048_576
const OWN_FOLDER = 'root/etc/guest'

const KERNEL_SETTINGS = [
  // Otherwise a one-byte write could allocate 2 MiB, also on the standbys.
  'transparent_hugepage=madvise',
  // The self-tests add seconds to each boot under emulation.
  'cryptomgr.notests',
  // Checkpoints make round trips vary. HyStart takes that for congestion, and would end TCP's slow
  // start at a window of about 60 segments. Without it, the slow start ends at the first loss,
  // which can briefly overfill the queue of a slow link.
  'tcp_cubic.hystart=0',
  // With an NVDIMM above 4 GiB, the kernel would fill 64 MiB of bounce buffers. Virtio needs none.
  'swiotlb=noforce',
]

/**
 * Prepares a guest that runs Debian 13's Docker engine and Compose for one project. It needs the
 * file `ca.pem` among its settings, and is ready when it prints `guest: engine is ready`. An
 * optional third disk holds the containers' volumes.
 *
 * Rejects with `ERR_IMAGES_GUEST` or `ERR_IMAGES_NO_COMPILER`, each with a suggested fix.
 */
export async function prepareComposeGuest(init: ComposeGuestInit = {}): Promise<ComposeGuest> {
  await using build = await openBuildContext(init)
  const system = await prepareSystem(build, init)
  const { kernelPath, kernelPackage } = await readKernel(system)
  const disks = await prepareDisks(system, build)
  // An emulator takes longer to decompress these few megabytes than to read them.
  const entries = await initramfsEntries(system, build)
  const initrdPath = await packInitramfs(build, 'compose', entries, constants.Z_NO_COMPRESSION)
  return {
    kernelPath,
    kernelPackage,
    initrdPath,
    kernelArguments: programKernelArguments(build.architecture, KERNEL_SETTINGS),
    diskPath: join(disks, 'blank'),
    systemDiskPath: join(disks, 'disk'),
    checkedAt: Math.floor((await stat(system)).mtimeMs),
    packages: system.slice(system.lastIndexOf('.') + 1),
  }
}

/**
 * Returns the `packages` that a renewed guest would have. It downloads only Debian's lists of
 * packages. Rejects with `ERR_IMAGES_GUEST`.
 */
export async function findNewestComposePackages(init: NewestPackagesInit = {}): Promise<string> {
  await using build = await openBuildContext(init)
  await using apt = createDebianDownloads(build)
  return await newestPackagesOf(systemRecipe(build), apt, init)
}

async function initramfsEntries(system: string, build: BuildContext): Promise<CpioEntry[]> {
  const program = {
    // The guest's own programs run at fixed addresses: see guest/wrappers.c.
    arguments: [
      '/usr/bin/busybox',
      'linux64',
      '-R',
      '/usr/bin/busybox',
      'sh',
      '/etc/guest/main.sh',
    ],
    environment: ['PATH=/usr/sbin:/usr/bin', 'HOME=/root'],
  }
  const found = await readTree(await prepareBootFiles(system, build), OWN_FOLDER)
  const isEarly = ({ path }: CpioEntry): boolean => path.startsWith(`${OWN_FOLDER}/modules/init`)
  const modules = found
    .filter(isEarly)
    .flatMap((one) => (one.type === 'file' ? { ...one, name: basename(one.path) } : []))
  const busybox = await readFile(join(system, 'tree/usr/bin/busybox'))
  const helpers = []
  for (const name of ['wrappers', 'memory', 'keepalive', 'serial'] as const) {
    const content = await staticProgram(name, build)
    helpers.push({ type: 'file', path: `${OWN_FOLDER}/${name}`, mode: 0o755, content } as const)
  }
  return [
    ...guestEntries({ init: await staticProgram('init', build), program, modules }),
    ...rootEntries().map((entry) => ({ ...entry, path: `root/${entry.path}` })),
    { type: 'file', path: 'root/usr/bin/busybox', mode: 0o755, content: busybox },
    folderEntry(OWN_FOLDER),
    ...helpers,
    ...found.filter((entry) => !isEarly(entry)),
    ...(await readTree(join(SOURCES_FOLDER, 'compose'), OWN_FOLDER)),
  ]
}

async function prepareDisks(system: string, build: BuildContext): Promise<string> {
  const name = `compose-disks-${build.architecture}-${system.split('-').at(-1)}`
  return await build.cache.getOrBuild(name, async (folder) => {
    const files = await treeOfFolder(join(system, 'tree/usr'), () => ({ uid: 0, gid: 0 }))
    const workspace = { folder, freeBytes: Number.MAX_SAFE_INTEGER, build }
    const path = await packDisk(workspace, files, BLANK_BYTES, MAPPED_STEP_BYTES)
    await writeFile(path, mappedDiskHeader((await stat(path)).size), { flag: 'r+' })
    await writeFile(join(folder, 'blank'), new Uint8Array(BLANK_BYTES))
    for (const file of ['disk', 'blank']) await chmod(join(folder, file), 0o644)
  })
}
