import { createHash } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { promisify } from 'node:util'
import { constants, gzip } from 'node:zlib'
import type { AbortOptions } from '@mycelium/interface'
import { hostArchitecture } from '../architecture.ts'
import type { GuestArchitecture } from '../core/architecture.ts'
import { type CpioEntry, writeCpio } from '../core/cpio.ts'
import { type DebianNames, debianNames } from '../core/debian.ts'
import { GuestImageError } from '../errors.ts'
import { type AptDownloads, createAptDownloads } from './apt.ts'
import { type GuestCache, openGuestCache } from './cache.ts'
import { runTool } from './tools.ts'

/** Files of a guest; readable by everybody, so that an unprivileged QEMU can open them. */
export interface GuestImage {
  readonly kernelPath: string
  readonly initrdPath: string
  /** The kernel's command line. */
  readonly kernelArguments: string
  /** Of the kernel: the name of its package. */
  readonly kernelPackage: string
}

export interface GuestImageInit extends AbortOptions {
  /** @default the architecture of this machine */
  readonly architecture?: GuestArchitecture
  /** @default $XDG_CACHE_HOME/mycelium or ~/.cache/mycelium */
  readonly cacheFolder?: string
  /** Where the tools are, as in $PATH. @default $PATH */
  readonly searchPath?: string
  /** Where our programs for guests lie compiled; others are compiled here. @default our own */
  readonly prebuildsFolder?: string
  /** Called with one line when something slow begins. */
  readonly onProgress?: (line: string) => void
}

/** What the makers of all guests share. */
export interface GuestMaking extends AsyncDisposable {
  readonly architecture: GuestArchitecture
  readonly names: DebianNames
  readonly cache: GuestCache
  readonly apt: AptDownloads
  readonly init: GuestImageInit
}

export async function beginMaking(init: GuestImageInit): Promise<GuestMaking> {
  const architecture = init.architecture ?? hostArchitecture()
  const foreign = architecture !== hostArchitecture()
  const names = debianNames(architecture, await distribution(), foreign)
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

async function distribution(): Promise<string> {
  const text = await readFile('/etc/os-release', 'utf8').catch(() => '')
  return /^ID="?([\w-]+)"?$/m.exec(text)?.[1] ?? 'debian'
}

/** @returns the path of the packed file system, made now or before */
export async function packInitramfs(
  { architecture, cache }: GuestMaking,
  kind: string,
  entries: readonly CpioEntry[],
): Promise<string> {
  const content = writeCpio(entries)
  // What it holds names it: a changed part means another folder.
  const name = nameOfContent(content)
  const folder = await cache.madeOnce(`${kind}-image-${architecture}-${name}`, async (making) => {
    // A guest reads it once: better packed in a third of the time than smaller by a tenth.
    const packed = await promisify(gzip)(content, { level: constants.Z_BEST_SPEED })
    await writeFile(join(making, 'initrd.gz'), packed, { mode: 0o644 })
  })
  return join(folder, 'initrd.gz')
}

/** Unpacks packages over each other; nothing of them is run. */
export async function unpackPackages(
  files: readonly string[],
  folder: string,
  making: GuestMaking,
): Promise<void> {
  for (const file of files) {
    await runOrFail(['dpkg-deb', '-x', file, folder], making)
  }
}

export function brokenPackage({ cache }: GuestMaking, reason: string): GuestImageError {
  return new GuestImageError({ reason, fix: `remove ${cache.folder}` })
}

/** Runs a tool that has no reason to fail. */
export async function runOrFail(
  [command = '', ...args]: readonly string[],
  making: GuestMaking,
): Promise<void> {
  const { exitCode, complaint } = await runTool(command, args, making.init)
  if (exitCode !== 0) throw brokenPackage(making, `${basename(command)}: ${complaint}`)
}

/** What tells a folder of the cache from others of its kind. */
export function nameOfContent(content: string | Uint8Array): string {
  return createHash('sha256').update(content).digest('hex').slice(0, 16)
}
