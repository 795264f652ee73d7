import { join } from 'node:path'
import { type NodeContext, readStateFile, writeStateFile } from '@mycelium/component'
import type { NetworkId } from '@mycelium/identity'
import type { NamedPlace } from '../../witness-types.ts'
import type { KnownPlace } from './known-witness.ts'
import type { StoredPlace } from './store.ts'

type Deps = NodeContext & { readonly network: NetworkId }

/**
 * The places of the network, opened, and their records on this node's own disk: a machine that
 * starts alone needs its place before it can read the state. One call at a time.
 */
export class KeptPlaces implements AsyncDisposable {
  /** The preferred one first. */
  all: readonly KnownPlace[] = []
  /** Those that this node can use, with removed ones that still vote. */
  usable: readonly NamedPlace[] = []
  readonly #deps: Deps
  readonly #file: string
  #opened: readonly KnownPlace[] = []
  #written = '[]'

  constructor(deps: Deps) {
    this.#deps = deps
    this.#file = join(deps.paths.dataFolder, 'places.json')
  }

  /** Never rejects: what cannot be read comes from the state again. */
  async open(): Promise<void> {
    try {
      const bytes = await readStateFile(this.#file)
      if (bytes === undefined) return
      this.#written = Buffer.from(bytes).toString()
      // SAFETY: each record is verified when it is read.
      await this.#use(JSON.parse(this.#written) as readonly StoredPlace[])
    } catch (error) {
      this.#deps.logger.log('warn', 'the list of places cannot be read', { error: String(error) })
    }
  }

  get hasRemoved(): boolean {
    return this.#opened.length > this.all.length
  }

  /**
   * A place is used only when the next start will know it. Rejects as the disk does.
   *
   * @param voting - ids of those that stay though they are not listed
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
        this.#deps.logger.log('warn', 'a place is left out', { id: one.id, error: String(error) })
      }
    }
    this.#opened = all
    this.all = all.filter(({ isRemoved }) => !isRemoved)
    this.usable = all.flatMap(({ id, place, isRemoved = false, servers: [servedBy, other] }) => {
      // Nodes that both serve it share a computer: it dies with neither of them.
      return place ? { id, place, isRemoved, ...(servedBy && !other && { servedBy }) } : []
    })
    for (const { place } of before) {
      if (!all.some((one) => one.place === place)) await place?.[Symbol.asyncDispose]()
    }
  }
}
