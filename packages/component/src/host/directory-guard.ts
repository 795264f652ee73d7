import { join, resolve } from 'node:path'
import type { AuditSink } from '@mycelium/identity'
import type { AbortOptions, Logger } from '@mycelium/interface'
import type { Directories, DirectoryUse, NamedDirectory } from '../services/directories.ts'
import { NotReadyError } from '../errors.ts'
import type { Paths } from '../machine/paths.ts'
import { KnownDirectories } from './known-directories.ts'
import { realPathsOf } from './real-paths.ts'
import type { RefusalAudit } from '../toolkit/refusal-audit.ts'

const SETTING = 'allowedDirectories'
const MOUNTS = '/mnt'
/** The only part of the data directory that is open. Any other name may be the node's own. */
const HOSTED = 'hosted'
/** The name under which refusals are summed, because a record does not tell who chose its path. */
const CALLER = '(directories)'
/** How many outcomes are remembered, so that a loop which asks again adds no audit entry. */
const OUTCOMES_MAX = 256

export interface DirectoryGuardDeps {
  readonly audit: AuditSink
  readonly refusals: RefusalAudit
  readonly logger: Logger
}

export interface DirectoryGuardInit {
  readonly paths: Paths
  /** The value of the setting `allowedDirectories`. */
  readonly allowed: readonly string[]
}

/** Where a directory really is. */
interface Location {
  readonly real: string
  /** The open directory that it is below, if any. */
  readonly root?: string | undefined
  /** True if it is among the node's own files. */
  readonly isOwn?: boolean
}

const isWithin = (path: string, root: string): boolean =>
  join(path, '/').startsWith(join(root, '/'))

/** A node's {@link Directories}. */
export class DirectoryGuard implements Directories {
  readonly #deps: DirectoryGuardDeps
  readonly #init: DirectoryGuardInit
  readonly #known: KnownDirectories
  readonly #outcomes = new Map<string, boolean>()

  constructor(deps: DirectoryGuardDeps, init: DirectoryGuardInit) {
    this.#deps = deps
    this.#init = init
    this.#known = new KnownDirectories(deps.logger, init.paths.dataFolder)
  }

  async choose(use: DirectoryUse, options: AbortOptions): Promise<void> {
    const { real } = await this.#locate(use.path, options)
    await this.#known.add({ ...use, path: real })
    this.#accept(use, 'chosen on this node')
  }

  async check(named: NamedDirectory, options: AbortOptions): Promise<void> {
    const { path, purpose } = named
    // The kernel and `join` resolve `..` differently after a symbolic link.
    if (path !== resolve(path) || path.includes('\0')) this.#refuse(named, false)
    const { real, root, isOwn = false } = await this.#locate(path, options)
    if (root !== undefined) return this.#accept(named, `below ${root}`)
    if (await this.#known.has({ path: real, purpose })) return this.#accept(named, 'used before')
    const hasMarker = await named.hasMarker().catch(() => false)
    options.signal?.throwIfAborted()
    if (!hasMarker) this.#refuse(named, isOwn)
    await this.#known.add({ path: real, purpose })
    this.#accept(named, 'has the marker')
  }

  async #locate(path: string, options: AbortOptions): Promise<Location> {
    const { paths, allowed } = this.#init
    // Other roots are not resolved, because their mounts may hang.
    const roots = [MOUNTS, ...allowed].filter((root) => isWithin(path, root))
    const asked = [path, paths.dataFolder, paths.configFolder, ...roots]
    const [real = '', data = '', config = '', ...realRoots] = await realPathsOf(asked, options)
    const hosted = join(data, HOSTED)
    if (isWithin(real, hosted)) return { real, root: hosted }
    if (isWithin(real, data) || isWithin(real, config)) return { real, isOwn: true }
    return { real, root: [...realRoots, MOUNTS, ...allowed].find((root) => isWithin(real, root)) }
  }

  #accept({ path, purpose }: DirectoryUse, reason: string): void {
    if (this.#isNews({ path, purpose }, true))
      this.#deps.audit.append({ event: 'directory:accepted', reason, detail: { path, purpose } })
  }

  #refuse({ path, purpose }: DirectoryUse, isOwn: boolean): never {
    if (this.#isNews({ path, purpose }, false))
      this.#deps.refusals.append(CALLER, { event: 'directory:refused', detail: { path, purpose } })
    const hosted = join(this.#init.paths.dataFolder, HOSTED)
    const fix = isOwn
      ? `choose one below ${hosted}, because ${SETTING} cannot open the node's own directories`
      : `on that machine, mount it, or add it to ${SETTING} in config.yaml and restart the node`
    throw new NotReadyError(`another machine may not choose ${path} for ${purpose}`, { fix })
  }

  /** Records an outcome, and returns whether it differs from the last one for that use. */
  #isNews(use: DirectoryUse, isAccepted: boolean): boolean {
    const key = JSON.stringify(use)
    if (this.#outcomes.get(key) === isAccepted) return false
    this.#outcomes.set(key, isAccepted)
    const [oldest = key] = this.#outcomes.keys()
    if (this.#outcomes.size > OUTCOMES_MAX) this.#outcomes.delete(oldest)
    return true
  }
}
