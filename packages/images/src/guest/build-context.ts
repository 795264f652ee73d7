/** The context and helpers that all guest builders share. */
import { createHash } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { promisify } from 'node:util'
import { constants, gzip } from 'node:zlib'
import type { AbortOptions } from '@mycelium/interface'
import { hostArchitecture } from '../architecture.ts'
import type { GuestArchitecture } from '../core/architecture.ts'
import { type CpioEntry, writeCpio } from '../core/cpio.ts'
import { type DebianNames, debianNames, distributionOf } from '../core/debian.ts'
import { GuestImageError } from '../errors.ts'
import { type AptDownloads, createAptDownloads } from './apt.ts'
import { type GuestCache, openGuestCache } from './cache.ts'
import { runTool } from './tools.ts'

/** The files of a guest. They are world-readable, so that an unprivileged QEMU can open them. */
export interface GuestImage {
  readonly kernelPath: string
  readonly initrdPath: string
  /** The kernel's command line. */
  readonly kernelArguments: string
  /** The name of the kernel's package. */
  readonly kernelPackage: string
}

export interface GuestImageInit extends AbortOptions {
  /** @default the architecture of this machine */
  readonly architecture?: GuestArchitecture
  /** @default $XDG_CACHE_HOME/mycelium or ~/.cache/mycelium */
  readonly cacheFolder?: string
  /**
   * The search path for tools.
   * @default $PATH
   */
  readonly searchPath?: string
  /**
   * The directory of prebuilt guest programs. Missing ones are compiled.
   * @default this package's
   */
  readonly prebuildsFolder?: string
  /** Called with a one-line message when a slow step begins. */
  readonly onProgress?: (line: string) => void
  /**
   * How long a package server may be silent before the build fails with `isOffline`.
   * @default apt's own timeouts and retries, which add up to minutes
   */
  readonly patienceMs?: number
  /** Called before a package is downloaded. If it rejects, so does the build. */
  readonly beforeDownload?: () => Promise<void>
}

/** The context of a guest build. */
export interface BuildContext extends AsyncDisposable {
  readonly architecture: GuestArchitecture
  readonly names: DebianNames
  readonly cache: GuestCache
  readonly apt: AptDownloads
  readonly init: GuestImageInit
}

export async function openBuildContext(init: GuestImageInit): Promise<BuildContext> {
  const architecture = init.architecture ?? hostArchitecture()
  const foreign = architecture !== hostArchitecture()
  const names = debianNames(architecture, distributionOf(await readOsRelease()), foreign)
  const cache = await openGuestCache(init.cacheFolder)
  const apt = createAptDownloads(cache, names.architecture, init)
  return {
    architecture,
    names,
    cache,
    apt,
    init,
    [Symbol.asyncDispose]: () => apt[Symbol.asyncDispose](),
  }
}

async function readOsRelease(): Promise<string> {
  return await readFile('/etc/os-release', 'utf8')
    .catch(() => readFile('/usr/lib/os-release', 'utf8'))
    .catch(() => '')
}

/**
 * Writes a compressed initramfs, unless it is cached.
 * @param level - gzip's. A guest reads the file only once, so compressing three times faster is
 * worth a tenth more size.
 * @returns its path
 */
export async function packInitramfs(
  { architecture, cache }: BuildContext,
  kind: string,
  entries: readonly CpioEntry[],
  level: number = constants.Z_BEST_SPEED,
): Promise<string> {
  const content = writeCpio(entries)
  // The name is a hash of the content, so any change gives a new directory.
  const name = nameOfContent(content)
  const folder = await cache.getOrBuild(`${kind}-image-${architecture}-${name}`, async (empty) => {
    const packed = await promisify(gzip)(content, { level })
    await writeFile(join(empty, 'initrd.gz'), packed, { mode: 0o644 })
  })
  return join(folder, 'initrd.gz')
}

/** Unpacks packages into one directory, without running any of their code. */
export async function unpackPackages(
  files: readonly string[],
  folder: string,
  build: BuildContext,
): Promise<void> {
  for (const file of files) {
    await runOrFail(['dpkg-deb', '-x', file, folder], build)
  }
}

export function brokenPackage({ cache }: BuildContext, reason: string): GuestImageError {
  return new GuestImageError({ reason, fix: `remove ${cache.folder}` })
}

/** Runs a tool that is expected to succeed. */
export async function runOrFail(
  [command = '', ...args]: readonly string[],
  build: BuildContext,
): Promise<void> {
  const { exitCode, complaint } = await runTool(command, args, build.init)
  if (exitCode !== 0) throw brokenPackage(build, `${basename(command)}: ${complaint}`)
}

/** Returns a short content hash that distinguishes cached directories of one kind. */
export function nameOfContent(content: string | Uint8Array): string {
  return createHash('sha256').update(content).digest('hex').slice(0, 16)
}
