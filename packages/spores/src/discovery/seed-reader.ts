import { createCrypto, type NetworkId } from '@mycelium/identity'
import type { AbortOptions, Clock, NodeId, Place, UnixMs } from '@mycelium/interface'
import { checkFactory, type Shape } from '@mycelium/interface/arguments'
import { createSystemClock } from '@mycelium/interface/system'
import type { Entry } from '../core/discovery/entry.ts'
import { nodePath, offers, servicePath } from '../core/discovery/seed-plan.ts'
import { SporesRecordError } from '../errors.ts'
import { SeedDecoder, type SeedFile } from './seed-wire.ts'

/** The maximum number of nodes whose files one search reads. */
const NODES_MAX = 4_096
/** The number of nodes whose files are read at a time. */
const BATCH_COUNT = 8

export interface SeedReaderDeps {
  readonly place: Pick<Place, 'read'>
  /** @default the system clock */
  readonly clock?: Clock
}

export interface SeedReaderInit {
  readonly network: NetworkId
  /**
   * Returns true for a node whose files and entries must be ignored.
   * @default no node is revoked
   */
  readonly isRevoked?: (node: NodeId) => boolean
}

/** A file that failed verification. */
export interface DroppedFile {
  readonly path: string
  readonly why: string
}

/** The result of a search through seed files. */
export interface SeedReading {
  /** The newest entry of each node that was found. */
  readonly entries: readonly Entry[]
  /** The valid files. */
  readonly files: readonly SeedFile[]
  /** When the newest valid file was written, or 0 if there is none. */
  readonly asOf: UnixMs
  readonly dropped: readonly DroppedFile[]
}

export const SEED_READER_INIT: Shape<SeedReaderInit> = { network: 'string', isRevoked: 'function?' }

export interface SeedSearchOptions extends AbortOptions {
  /**
   * Returns whether to read the files of a node that another file names.
   * @default always true
   */
  readonly follows?: (entry: Entry) => boolean
}

/**
 * Reads seed files at one witness. It needs no membership. It trusts the nodes that it starts from,
 * and the nodes that their files name, so a file that a stranger adds is never read.
 *
 * A search rejects with the witness's error if it finds no valid file and a read has failed.
 */
export class SeedReader {
  readonly #place: Pick<Place, 'read'>
  readonly #clock: Clock
  readonly #network: NetworkId
  readonly #isRevoked: (node: NodeId) => boolean

  constructor(deps: SeedReaderDeps, init: SeedReaderInit) {
    checkFactory(
      'new SeedReader',
      [deps, { place: 'object', clock: 'object?' }],
      [init, SEED_READER_INIT],
    )
    const { place, clock = createSystemClock() } = deps
    this.#place = place
    this.#clock = clock
    this.#network = init.network
    this.#isRevoked = init.isRevoked ?? (() => false)
  }

  /** Reads the files of these nodes, then those of the nodes that they name. */
  read(nodes: Iterable<NodeId>, options: SeedSearchOptions = {}): Promise<SeedReading> {
    return this.#search(nodes, (node) => [nodePath(node)], options)
  }

  /** Finds the entries that have an instance of a service, starting from the files of `nodes`. */
  async readService(
    service: string,
    nodes: Iterable<NodeId>,
    options: AbortOptions = {},
  ): Promise<SeedReading> {
    const follows = (entry: Entry): boolean => offers(entry, service)
    // The node's own file is newer if the node has restarted without the service.
    const pathsOf = (node: NodeId): string[] => [servicePath(service, node), nodePath(node)]
    const found = await this.#search(nodes, pathsOf, { ...options, follows })
    return { ...found, entries: found.entries.filter(follows) }
  }

  async #search(
    start: Iterable<NodeId>,
    pathsOf: (node: NodeId) => readonly string[],
    { follows = () => true, ...options }: SeedSearchOptions,
  ): Promise<SeedReading> {
    const decoder = new SeedDecoder(createCrypto(), this.#network)
    const queued = new Set([...start].filter((node) => !this.#isRevoked(node)))
    const entries = new Map<NodeId, Entry>()
    const files: SeedFile[] = []
    const dropped: DroppedFile[] = []
    const failures: unknown[] = []
    const visit = async (node: NodeId, path: string): Promise<void> => {
      try {
        const bytes = await this.#place.read(`${this.#network}/${path}`, options)
        if (bytes === undefined) return
        const file = decoder.decode({ path, node, unixMs: this.#clock.unixMs() }, bytes)
        files.push(file)
        for (const entry of [file.own, ...file.others]) {
          if (this.#isRevoked(entry.node)) continue
          if (entry.version > (entries.get(entry.node)?.version ?? -1)) {
            entries.set(entry.node, entry)
          }
          if (follows(entry)) queued.add(entry.node)
        }
      } catch (error) {
        if (error instanceof SporesRecordError) dropped.push({ path, why: error.message })
        else failures.push(error)
      }
    }
    for (let done = 0; done < Math.min(queued.size, NODES_MAX);) {
      const batch = [...queued].slice(done, Math.min(done + BATCH_COUNT, NODES_MAX))
      done += batch.length
      await Promise.all(batch.flatMap((node) => pathsOf(node).map((path) => visit(node, path))))
      options.signal?.throwIfAborted()
      // An unreachable witness would otherwise cost one timeout for each batch.
      if (files.length === 0 && failures.length >= 2 * BATCH_COUNT) break
    }
    if (files.length === 0 && failures.length > 0) throw failures[0]
    const asOf = Math.max(0, ...files.map(({ sequence }) => sequence))
    return { entries: [...entries.values()], files, asOf, dropped }
  }
}
