/** The Seed tier of {@link createDiscovery}: it keeps a node's seed files, and reads the others. */
import type { AbortOptions, Clock, Logger, NodeId } from '@mycelium/interface'
import { offers } from '../core/discovery/seed-plan.ts'
import type { SeedFiles } from './seed-files.ts'
import { type SeedGossip, SeedLoop } from './seed-loop.ts'
import type { SeedReading } from './seed-reader.ts'

export interface SeedTierDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly files: SeedFiles
  readonly gossip: SeedGossip
  readonly seedNodes: readonly NodeId[]
}

/** It runs from its construction until it is disposed of. */
export class SeedTier implements AsyncDisposable {
  readonly #deps: SeedTierDeps
  readonly #stopped = new AbortController()
  readonly #started: Promise<void>
  #loop: SeedLoop | undefined
  #droppedCount = 0

  constructor(deps: SeedTierDeps) {
    this.#deps = deps
    this.#started = this.#start()
  }

  /** How many times a file has failed verification. */
  get droppedCount(): number {
    return this.#droppedCount + (this.#loop?.status.droppedCount ?? 0)
  }

  /** Reads the files of a service. Rejects with the error of the place. */
  async read(service: string, options: AbortOptions): Promise<SeedReading> {
    const { files, gossip, seedNodes } = this.#deps
    const known = [gossip.own, ...gossip.entries.filter((one) => offers(one, service))]
    const nodes = [...known.map(({ node }) => node), ...seedNodes]
    return this.#counted(await files.readService(service, nodes, options))
  }

  /** Writes a change without the usual delay. It never rejects. */
  async flush(): Promise<void> {
    await this.#started
    await this.#loop?.flush()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new Error('the seed tier has stopped'))
    await this.#started
    await this.#loop?.[Symbol.asyncDispose]()
  }

  /** Reads before the first write, which replaces the file that names the peers of the last run. */
  async #start(): Promise<void> {
    const { files, gossip, seedNodes, logger } = this.#deps
    const { signal } = this.#stopped
    const self = gossip.own.node
    try {
      const { entries } = this.#counted(await files.read([self, ...seedNodes], { signal }))
      for (const { node, bytes } of entries) if (node !== self) gossip.merge(bytes, 'seed')
    } catch (error) {
      logger.log('debug', 'the seed files cannot be read', { why: String(error) })
    }
    const missing = (): readonly NodeId[] => seedNodes.filter((node) => node !== self)
    if (!signal.aborted) this.#loop = new SeedLoop({ ...this.#deps, missing })
  }

  #counted(reading: SeedReading): SeedReading {
    this.#droppedCount += reading.dropped.length
    return reading
  }
}
