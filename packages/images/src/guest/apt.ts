import { mkdir, readdir, rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { listTree } from '@mycelium/disk'
import type { AbortOptions } from '@mycelium/interface'
import { downloadBytes, whyUnreached } from '../core/debian.ts'
import { GuestImageError } from '../errors.ts'
import type { GuestCache } from './cache.ts'
import { runTool, type ToolOptions, type ToolResult } from './tools.ts'

export interface AptInit extends AbortOptions {
  readonly searchPath?: string
  readonly onProgress?: (line: string) => void
  /**
   * How long a server may be silent. Once none can be reached, nothing more is tried.
   * @default apt's own timeouts and retries
   */
  readonly patienceMs?: number
  /** Called before a download begins. If it rejects, so does the build. */
  readonly beforeDownload?: () => Promise<void>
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

export type Chooser = (apt: AptQueries) => Choice | Promise<Choice>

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
  download(what: string, folder: string, choose: Chooser): Promise<AptDownload>
  /** Returns the output of `--print-uris` for the first set, without downloading it. */
  uris(choose: Chooser): Promise<string>
}

const CHECK_SERVER = 'check that apt reaches its server: sudo apt-get update'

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

/**
 * Checks that this machine has apt and dpkg, through which all guests and programs are downloaded.
 * It returns Debian's name for the machine's architecture, or rejects with `ERR_IMAGES_GUEST`.
 */
export async function probeApt(
  init: AbortOptions & { readonly searchPath?: string } = {},
): Promise<{ readonly architecture: string }> {
  const dpkg = await runTool('dpkg', ['--print-architecture'], init)
  const apt = await runTool('apt-get', ['--version'], init)
  const missing = [apt, dpkg].find(({ exitCode }) => exitCode === undefined)
  if (missing === undefined) return { architecture: dpkg.output.trim() }
  throw new GuestImageError({
    reason: `Compose and the systems of guests are downloaded with apt, but ${missing.complaint}`,
    fix: 'use a machine with Debian 12, Ubuntu 24.04 or newer, or a system based on them',
  })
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
  readonly #queries: AptQueries = {
    show: async (name) => (await this.#run('apt-cache', ['show', name])).output,
    depends: async (...names) => (await this.#run('apt-cache', [...DEPENDS, ...names])).output,
  }

  constructor(cache: GuestCache, architecture: string, init: AptInit) {
    this.#cache = cache
    this.#architecture = architecture
    this.#init = init
  }

  async uris(choose: Chooser): Promise<string> {
    await this.#check()
    const [names] = await choose(this.#queries)
    return names === undefined ? '' : await this.#uris(names)
  }

  async download(what: string, folder: string, choose: Chooser): Promise<AptDownload> {
    await this.#check()
    await this.#init.beforeDownload?.()
    let complaint = `apt does not know ${what}`
    for (let attempt = 0; attempt < 2; attempt++) {
      for (const names of await choose(this.#queries)) {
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
      fix: CHECK_SERVER,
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
    const own = await probeApt(this.#init)
    if (this.#init.sources) await this.#makePrivate('cannot download the lists of packages')
    else if (own.architecture !== this.#architecture) {
      await this.#makePrivate(`the guest has another architecture, ${this.#architecture}`)
    }
    this.#isChecked = true
  }

  /** Returns the download size as a message suffix, or an empty string if apt does not know it. */
  async #size(names: readonly string[]): Promise<string> {
    const bytes = downloadBytes(await this.#uris(names))
    return bytes === 0 ? '' : `, ${(bytes / 1e6).toFixed(1)} MB`
  }

  async #uris(names: readonly string[]): Promise<string> {
    return (await this.#run('apt-get', ['download', '--print-uris', ...names])).output
  }

  async #fetch(
    names: readonly string[],
    folder: string,
  ): Promise<{ readonly files: readonly string[]; readonly complaint: string }> {
    const before = new Set(await readdir(folder))
    const { exitCode, complaint } = await this.#transfer(['download', ...names], folder)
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
    const updated = await this.#transfer(['update'], lists)
    if (updated.exitCode === 0) return
    throw new GuestImageError({
      reason: `${reason}; apt-get update: ${updated.complaint}`,
      fix: CHECK_SERVER,
    })
  }

  /** Runs a command of apt-get that fetches files into `folder`. */
  async #transfer(args: readonly string[], folder: string): Promise<ToolResult> {
    const { patienceMs, signal } = this.#init
    if (patienceMs === undefined) return await this.#run('apt-get', args, { cwd: folder })
    // apt's timeout applies to each address of each server, and not to the lookup of their names.
    const silent = new AbortController()
    const timer = setTimeout(() => {
      void hasContent(folder).then((hasAnswered) => hasAnswered || silent.abort())
    }, patienceMs)
    const seconds = Math.ceil((2 * patienceMs) / 1_000)
    const limits = ['-o', 'Acquire::Retries=0', '-o', `Acquire::http::Timeout=${seconds}`]
    try {
      const either = AbortSignal.any([silent.signal, ...(signal ? [signal] : [])])
      const result = await this.#run('apt-get', [...limits, ...args], {
        cwd: folder,
        signal: either,
      })
      const why = whyUnreached(result.output)
      if (why === undefined || (await hasContent(folder))) return result
      throw offline(why)
    } catch (error) {
      signal?.throwIfAborted()
      throw silent.signal.aborted ? offline(`no answer within ${patienceMs / 1_000} s`) : error
    } finally {
      clearTimeout(timer)
    }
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

function offline(why: string): GuestImageError {
  const reason = `no package server can be reached: ${why}`
  return new GuestImageError({ reason, fix: CHECK_SERVER, isOffline: true })
}

/** Returns true if a file in the directory or below it has any bytes. */
async function hasContent(folder: string): Promise<boolean> {
  try {
    const entries = await listTree(folder)
    const all = await Promise.all(entries.map((one) => stat(join(one.parentPath, one.name))))
    return all.some((one) => one.isFile() && one.size > 0)
  } catch {
    return true // apt has just moved a finished file
  }
}
