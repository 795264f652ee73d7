/** Caches what is built from Debian 13's packages, and renews it. */
import { rm, stat, utimes, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { messageOf } from '@mycelium/interface/errors'
import { downloadNames, securityNames } from '../core/debian.ts'
import { GuestImageError } from '../errors.ts'
import {
  type AptDownload,
  type AptDownloads,
  type Chooser,
  createAptDownloads,
} from '../guest/apt.ts'
import { type BuildContext, type GuestImageInit, nameOfContent } from '../guest/build-context.ts'
import { createDebianDownloads } from './debian-downloads.ts'

const DAY_MS = 86_400_000
/** The age from which a cached build is compared with Debian's newest packages. */
const FRESH_MS_MAX = 7 * DAY_MS
/** The pause after a failed renewal, so that a machine without Internet rarely waits for one. */
const RETRY_MS = 3_600_000
/** How long a renewal waits for a silent server, since the cached build can be used instead. */
const PATIENCE_MS = 8_000

export interface ComposeGuestInit extends GuestImageInit {
  /**
   * If true, it looks for newer packages now, and fails if it cannot. If false, it uses a cached
   * build of any age.
   *
   * @default it looks if the cached build is older than a week, and uses that one if it cannot
   */
  readonly renew?: boolean
}

export interface NewestPackagesInit extends GuestImageInit {
  /** Gets the file names of those packages that come from Debian's security archive. */
  readonly onSecurityFiles?: ((names: readonly string[]) => void) | undefined
}

export interface Recipe {
  /** Its name in messages. */
  readonly title: string
  /** The start of the names of its directories, which end with a hash of the package versions. */
  readonly prefix: string
  /** The prefixes of other directories that can be used in its place. */
  readonly others?: readonly string[]
  /** The version of the directory's content. */
  readonly format: number
  readonly choose: Chooser
  /** Fills the empty `folder` from the packages. `temporary` is removed afterwards. */
  readonly make: (
    download: AptDownload,
    folders: { readonly folder: string; readonly temporary: string },
  ) => Promise<void>
}

/**
 * Returns the cached directory of a recipe, after building or renewing it if that is due. Its
 * modification time says when its packages were last known to be the newest.
 */
export async function keptPackages(
  recipe: Recipe,
  build: BuildContext,
  { renew }: Pick<ComposeGuestInit, 'renew'>,
): Promise<string> {
  const { title, prefix, others = [] } = recipe
  const { cache, init } = build
  const kept = await cache.newest(prefix, ...others)
  if (kept === undefined || renew) return await buildNewest(recipe, build, kept !== undefined)
  const ageMs = await ageOf(kept)
  const failurePath = join(cache.folder, `not-renewed-${prefix}`)
  const isDue = ageMs > FRESH_MS_MAX && Math.abs(await ageOf(failurePath)) > RETRY_MS
  if (renew === false || !isDue) return kept
  try {
    const impatient = { ...init, patienceMs: PATIENCE_MS }
    await using apt = createAptDownloads(cache, build.names.architecture, impatient)
    return await buildNewest(recipe, { ...build, apt, init: impatient }, true)
  } catch (error) {
    init.signal?.throwIfAborted()
    const why = error instanceof GuestImageError ? error.reason : messageOf(error)
    init.onProgress?.(`using ${title} from ${Math.floor(ageMs / DAY_MS)} days ago: ${why}`)
    // A cache that cannot be written still works, and its renewals fail at once.
    await writeFile(failurePath, `${why}\n`).catch(() => {})
    return kept
  }
}

/** Returns the hash with which the name of a recipe's directory would end if it were built now. */
export async function newestPackagesOf(
  recipe: Recipe,
  apt: AptDownloads,
  { onSecurityFiles }: NewestPackagesInit = {},
): Promise<string> {
  const uris = await apt.uris(recipe.choose)
  onSecurityFiles?.(securityNames(uris))
  return hashOf(recipe, downloadNames(uris))
}

function hashOf({ format }: Recipe, files: readonly string[]): string {
  return nameOfContent([format, ...files.map((one) => basename(one)).sort()].join())
}

/** @param mayExist - true if it is worth comparing the versions before the download */
async function buildNewest(
  recipe: Recipe,
  build: BuildContext,
  mayExist: boolean,
): Promise<string> {
  const { title, prefix, choose, make } = recipe
  await using apt = createDebianDownloads(build)
  let newest = mayExist
    ? await build.cache.newest(prefix + (await newestPackagesOf(recipe, apt)))
    : undefined
  if (newest === undefined) {
    const temporary = await build.cache.makeTemporary()
    try {
      const download = await apt.download(title, temporary, choose)
      newest = await build.cache.getOrBuild(prefix + hashOf(recipe, download.files), (folder) =>
        make(download, { folder, temporary }),
      )
    } finally {
      await rm(temporary, { recursive: true, force: true })
    }
  }
  await utimes(newest, new Date(), new Date())
  return newest
}

/** Returns the time since a file was modified, which is infinite for a missing one. */
async function ageOf(path: string): Promise<number> {
  const { mtimeMs } = await stat(path).catch(() => ({ mtimeMs: -Infinity }))
  return Date.now() - mtimeMs
}
