import { mkdir, readdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { AbortOptions } from '@mycelium/interface'
import { downloadBytes } from '../core/debian.ts'
import { GuestImageError } from '../errors.ts'
import type { GuestCache } from './cache.ts'
import { runTool, type ToolOptions, type ToolResult } from './tools.ts'

export interface AptInit extends AbortOptions {
  readonly searchPath?: string
  readonly onProgress?: (line: string) => void
  /** Returns a sources.list(5) to replace the system's. `folder` is for files that it refers to. */
  readonly sources?: (folder: string) => Promise<string>
}

/** Queries apt's package lists. The result is empty for an unknown package. */
export interface AptQueries {
  /** Returns the output of `apt-cache show NAME`. */
  show(name: string): Promise<string>
  /** Returns the output of `apt-cache depends --recurse NAME`, with hard dependencies only. */
  depends(...names: readonly string[]): Promise<string>
}

/** Alternative sets of packages, in order of preference. All packages of a set are required. */
type Choice = readonly (readonly string[])[]

export interface AptDownload {
  readonly names: readonly string[]
  /** The absolute paths of the downloaded files, in no particular order. */
  readonly files: readonly string[]
}

/** Downloads packages with apt. Disposing removes any package lists that it fetched. */
export interface AptDownloads extends AsyncDisposable {
  /**
   * Downloads the first available set of packages into `folder`. apt verifies them.
   *
   * Rejects with `ERR_IMAGES_GUEST`.
   *
   * @param what - a description for messages
   */
  download(
    what: string,
    folder: string,
    choose: (apt: AptQueries) => Choice | Promise<Choice>,
  ): Promise<AptDownload>
}

const DEPENDS = [
  ...['depends', '--recurse', '--no-recommends', '--no-suggests', '--no-enhances'],
  ...['--no-conflicts', '--no-breaks', '--no-replaces'],
]

/** For custom sources, ignore the system's source settings but keep its proxies. */
const OTHER_SOURCES = `#clear APT::Update;
#clear APT::Default-Release;
APT::Update::Error-Mode "any";
APT::Get::AllowUnauthenticated "false";
Acquire::AllowInsecureRepositories "false";
Acquire::GzipIndexes "false";
Dir::Cache::pkgcache "pkgcache.bin";
Dir::Cache::srcpkgcache "";
Dir::Etc::sourceparts "/dev/null";
Dir::Etc::preferences "/dev/null";
Dir::Etc::preferencesparts "/dev/null";
Dir::State::status "/dev/null";
`

/**
 * Creates a downloader for this distribution's packages, which are never installed. It uses the
 * system's package lists if possible. If those are missing (`apt-get update` never ran), outdated
 * or for another architecture, it fetches private lists once. So it needs no root and does not
 * change the system.
 *
 * @param cache - holds the private lists while they are needed
 * @param architecture - Debian's name for the architecture
 */
export function createAptDownloads(
  cache: GuestCache,
  architecture: string,
  init: AptInit,
): AptDownloads {
  return new Apt(cache, architecture, init)
}

class Apt implements AptDownloads {
  readonly #cache: GuestCache
  readonly #architecture: string
  readonly #init: AptInit
  /** As root, apt would switch to a user that cannot write to a private directory. */
  #options: readonly string[] = ['-o', 'APT::Sandbox::User=']
  /** The directory of the private lists. */
  #private: string | undefined
  #isChecked = false

  constructor(cache: GuestCache, architecture: string, init: AptInit) {
    this.#cache = cache
    this.#architecture = architecture
    this.#init = init
  }

  async download(
    what: string,
    folder: string,
    choose: (apt: AptQueries) => Choice | Promise<Choice>,
  ): Promise<AptDownload> {
    await this.#check()
    let complaint = `apt does not know ${what}`
    for (let attempt = 0; attempt < 2; attempt++) {
      const choice = await choose({
        show: async (name) => (await this.#run('apt-cache', ['show', name])).output,
        depends: async (...names) => (await this.#run('apt-cache', [...DEPENDS, ...names])).output,
      })
      for (const names of choice) {
        if (this.#init.onProgress) {
          const size = await this.#size(names)
          this.#init.onProgress(
            `downloading for guests: ${names.length === 1 ? names[0] : what}${size}`,
          )
        }
        const result = await this.#fetch(names, folder)
        if (result.files.length === names.length) return { names, files: result.files }
        complaint = result.complaint
      }
      if (this.#private !== undefined) break
      await this.#makePrivate(`cannot download ${what}: ${complaint}`)
    }
    throw new GuestImageError({
      reason: `cannot download ${what}: ${complaint}`,
      fix: 'check that apt reaches its server: sudo apt-get update',
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#private !== undefined) await rm(this.#private, { recursive: true, force: true })
  }

  /**
   * Checks that apt exists, and fetches private lists for custom sources or another architecture.
   */
  async #check(): Promise<void> {
    if (this.#isChecked) return
    const own = await this.#run('dpkg', ['--print-architecture'])
    const apt = await this.#run('apt-get', ['--version'])
    for (const { exitCode, complaint: reason } of [own, apt]) {
      if (exitCode !== undefined) continue
      throw new GuestImageError({ reason, fix: 'use Debian 12, Ubuntu 24.04 or newer' })
    }
    if (this.#init.sources) await this.#makePrivate('cannot download the lists of packages')
    else if (own.output.trim() !== this.#architecture) {
      await this.#makePrivate(`the guest has another architecture, ${this.#architecture}`)
    }
    this.#isChecked = true
  }

  /** Returns the download size as a message suffix, or an empty string if apt does not know it. */
  async #size(names: readonly string[]): Promise<string> {
    const { output } = await this.#run('apt-get', ['download', '--print-uris', ...names])
    const bytes = downloadBytes(output)
    return bytes === 0 ? '' : `, ${(bytes / 1e6).toFixed(1)} MB`
  }

  async #fetch(
    names: readonly string[],
    folder: string,
  ): Promise<{ readonly files: readonly string[]; readonly complaint: string }> {
    const before = new Set(await readdir(folder))
    const { exitCode, complaint } = await this.#run('apt-get', ['download', ...names], {
      cwd: folder,
    })
    if (exitCode !== 0) return { files: [], complaint }
    const after = await readdir(folder)
    const files = after.filter((one) => one.endsWith('.deb') && !before.has(one))
    return { files: files.map((one) => join(folder, one)), complaint }
  }

  async #makePrivate(reason: string): Promise<void> {
    this.#init.onProgress?.('downloading for guests: lists of packages, 10 to 40 MB')
    this.#private = await this.#cache.makeTemporary()
    const lists = join(this.#private, 'lists')
    const cache = join(this.#private, 'cache')
    await mkdir(join(lists, 'partial'), { recursive: true })
    await mkdir(join(cache, 'archives', 'partial'), { recursive: true })
    this.#options = [
      ...this.#options,
      ...['-o', `Dir::State::lists=${lists}`, '-o', `Dir::Cache=${cache}`],
      ...['-o', 'Acquire::Languages=none'],
      ...['-o', `APT::Architecture=${this.#architecture}`],
      ...['-o', `APT::Architectures=${this.#architecture}`],
      ...(await this.#sourceOptions(this.#private)),
    ]
    const updated = await this.#run('apt-get', ['update'])
    if (updated.exitCode === 0) return
    throw new GuestImageError({
      reason: `${reason}; apt-get update: ${updated.complaint}`,
      fix: 'check that apt reaches its server: sudo apt-get update',
    })
  }

  async #sourceOptions(folder: string): Promise<string[]> {
    if (!this.#init.sources) return []
    const [list, settings] = [join(folder, 'sources.list'), join(folder, 'apt.conf')]
    await writeFile(list, await this.#init.sources(folder))
    await writeFile(settings, OTHER_SOURCES)
    return ['-c', settings, '-o', `Dir::Etc::sourcelist=${list}`]
  }

  async #run(
    command: string,
    args: readonly string[],
    options: ToolOptions = {},
  ): Promise<ToolResult> {
    const isApt = command.startsWith('apt')
    return await runTool(command, isApt ? [...this.#options, ...args] : args, {
      ...this.#init,
      ...options,
    })
  }
}
