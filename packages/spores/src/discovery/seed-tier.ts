/** The Seed tier of {@link createDiscovery}: it keeps a node's seed files, and reads the others. */
import type { AbortOptions, Clock, Logger, MonotonicMs, NodeId } from '@mycelium/interface'
import type { Entry } from '../core/discovery/entry.ts'
import { offers } from '../core/discovery/seed-plan.ts'
import type { Gossip } from './gossip.ts'
import type { SeedFiles } from './seed-files.ts'
import type { SeedReading } from './seed-reader.ts'

/** Unchanged files are rewritten at this age, which shows readers that the node still runs. */
const REWRITE_MS = 86_400_000
/** The delay after a failure, and the first delay between the searches of a node that is alone. */
const RETRY_MS = 10_000
/** The delay between searches doubles up to this. */
const SEARCH_MS_MAX = 600_000

export interface SeedTierDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly files: SeedFiles
  readonly gossip: Gossip | undefined
  /** Returns this node's current entry. */
  readonly own: () => Entry
  readonly seedNodes: readonly NodeId[]
}

export class SeedTier {
  /** The number of files that failed verification. */
  droppedCount = 0
  readonly #deps: SeedTierDeps
  /** The entries of the last search, or `undefined` before the first. */
  #found: readonly Entry[] | undefined
  #search = { at: -Infinity, delayMs: RETRY_MS }
  #written = { fingerprint: '', at: -Infinity }
  #retryAt: MonotonicMs = -Infinity

  constructor(deps: SeedTierDeps) {
    this.#deps = deps
  }

  /** Reads the files of a service. Rejects with the error of the place. */
  async read(service: string, options: AbortOptions): Promise<SeedReading> {
    const { files, own, seedNodes } = this.#deps
    const known = this.#others().filter((one) => offers(one, service))
    const nodes = [own().node, ...seedNodes, ...known.map(({ node }) => node)]
    return this.#counted(await files.readService(service, nodes, options))
  }

  /** Does what is due. Calls must not overlap. It never rejects. */
  async reconcile(options: AbortOptions): Promise<void> {
    const { clock, logger } = this.#deps
    if (clock.now() < this.#retryAt) return
    try {
      // The search comes first, because a write replaces the file that names the former peers.
      await this.#searchIfAlone(options)
      await this.#writeIfChanged(options)
    } catch (error) {
      this.#retryAt = clock.now() + RETRY_MS
      if (options.signal?.aborted) return
      logger.log('warn', 'seed files are unavailable', { error: String(error) })
    }
  }

  async #searchIfAlone(options: AbortOptions): Promise<void> {
    const { clock, files, gossip, own, seedNodes } = this.#deps
    const others = this.#others().map(({ node }) => node)
    if (this.#found && others.some((node) => gossip?.stateOf(node) === 'alive')) {
      this.#search = { at: clock.now() + RETRY_MS, delayMs: RETRY_MS }
    }
    const { at, delayMs } = this.#search
    if (clock.now() < at) return
    const reading = await files.read([own().node, ...seedNodes, ...others], options)
    this.#found = this.#counted(reading).entries
    this.#search = { at: clock.now() + delayMs, delayMs: Math.min(2 * delayMs, SEARCH_MS_MAX) }
    for (const { bytes } of this.#found) gossip?.merge(bytes, 'seed files')
  }

  async #writeIfChanged(options: AbortOptions): Promise<void> {
    const { clock, files, own } = this.#deps
    const content = { own: own(), others: this.#others() }
    const fingerprint = files.fingerprint(content)
    const written = this.#written
    if (fingerprint === written.fingerprint && clock.now() < written.at + REWRITE_MS) return
    // After a failure, some files may already have the new content.
    this.#written = { fingerprint: '', at: -Infinity }
    await files.publish(content, options)
    this.#written = { fingerprint, at: clock.now() }
  }

  #others(): readonly Entry[] {
    const { gossip, own } = this.#deps
    const self = own().node
    return (gossip?.entries ?? this.#found ?? []).filter(({ node }) => node !== self)
  }

  #counted(reading: SeedReading): SeedReading {
    this.droppedCount += reading.dropped.length
    return reading
  }
}
