import { join } from 'node:path'
import {
  type Directories,
  type NodeContext,
  readStateFile,
  writeStateFile,
} from '@mycelium/component'
import type { NetworkId } from '@mycelium/identity'
import { TypedTarget } from '@mycelium/interface/events'
import type { NamedPlace } from '../../witness/witness-types.ts'
import { WITNESS_CACHE_FILE } from './constants.ts'
import type { KnownPlace } from './known-witness.ts'
import type { StoredPlace } from './store.ts'

type Deps = Pick<NodeContext, 'paths' | 'logger' | 'seed' | 'membership'> & {
  readonly network: NetworkId
  /** Undefined only for a command without a daemon, which reads and tells no other machine. */
  readonly directories: Directories | undefined
}

/**
 * The network's opened witnesses, with their records cached on this node's disk. A machine that
 * starts alone needs its witness before it can read the state. Calls must not overlap.
 */
export class KeptPlaces extends TypedTarget<{ change: undefined }> implements AsyncDisposable {
  /** All configured witnesses, the preferred one first. */
  all: readonly KnownPlace[] = []
  /** The witnesses that this node can use, including removed ones that still vote. */
  usable: readonly NamedPlace[] = []
  readonly #deps: Deps
  readonly #file: string
  #opened: readonly KnownPlace[] = []
  #written = '[]'

  constructor(deps: Deps) {
    super()
    this.#deps = deps
    this.#file = join(deps.paths.dataFolder, WITNESS_CACHE_FILE)
  }

  /** Loads the cache. Never rejects, because an unreadable cache is refilled from the state. */
  async open(): Promise<void> {
    try {
      const bytes = await readStateFile(this.#file)
      if (bytes === undefined) return
      this.#written = Buffer.from(bytes).toString()
      // SAFETY: each record is verified when it is read.
      await this.#use(JSON.parse(this.#written) as readonly StoredPlace[])
    } catch (error) {
      this.#deps.logger.log('warn', 'the witness cache cannot be read', { error: String(error) })
    }
  }

  get hasRemoved(): boolean {
    return this.#opened.length > this.all.length
  }

  /**
   * Updates the cache. It is written to disk before a witness is used, so that the next start knows
   * that witness. Rejects with the disk's error.
   *
   * @param voting - the ids of witnesses to keep even if they are not listed
   */
  async keep(listed: readonly StoredPlace[], voting: readonly string[]): Promise<void> {
    const removed = this.#opened
      .filter(({ id }) => voting.includes(id) && !listed.some((one) => one.id === id))
      .map(({ id, value }) => ({ id, value, isRemoved: true as const }))
    const stored = [...listed, ...removed]
    const text = JSON.stringify(stored)
    if (text === this.#written) return
    await writeStateFile(this.#file, text)
    this.#written = text
    await this.#use(stored)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#use([])
  }

  async #use(stored: readonly StoredPlace[]): Promise<void> {
    const before = this.#opened
    const all: KnownPlace[] = []
    for (const one of stored) {
      try {
        const { knownWitness } = await import('./known-witness.ts')
        const old = before.find(({ id }) => id === one.id)
        all.push(knownWitness(this.#deps, one, old))
      } catch (error) {
        this.#deps.logger.log('warn', 'a witness is ignored', { id: one.id, error: String(error) })
      }
    }
    this.#opened = all
    this.all = all.filter(({ isRemoved }) => !isRemoved)
    this.usable = all.flatMap(({ id, place, isRemoved = false, servers: [servedBy, other] }) => {
      // If both nodes serve it, they share a computer, and it survives the failure of either node.
      return place ? { id, place, isRemoved, ...(servedBy && !other && { servedBy }) } : []
    })
    this.emit('change', undefined)
    for (const { place } of before) {
      if (!all.some((one) => one.place === place)) await place?.[Symbol.asyncDispose]()
    }
  }
}
