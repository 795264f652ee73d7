import { FolderSyncError } from '@mycelium/disk'
import type { CatalogEntry } from './catalog.ts'
import { fileNamesOf, Layer } from './layer.ts'
import type { SnapshotFiles } from './snapshot-files.ts'
import type { SnapshotInfo } from './types.ts'

/** A snapshot with its open files. */
export interface Link extends CatalogEntry {
  readonly layer: Layer
}

export const infoOf = ({ name, time, sizeBytes }: SnapshotInfo): SnapshotInfo => ({
  name,
  time,
  sizeBytes,
})

const entriesOf = (links: readonly Link[]): CatalogEntry[] =>
  links.map(({ layer: _, ...entry }) => entry)

/**
 * The layers of a volume, and their catalog. A snapshot has each block in the first layer from its
 * own on that has saved it, or else in the volume. So it needs all later layers, and no earlier
 * one. Changes must not overlap each other, or any use of the layers.
 */
export class LayerChain {
  /** The snapshots, oldest first, including removed ones that are not merged yet. */
  links: readonly Link[] = []
  /** The number of the snapshot to which an unfinished rollback leads. */
  rollback: number | undefined
  readonly #files: SnapshotFiles
  #lastNumber = 0

  constructor(files: SnapshotFiles) {
    this.#files = files
  }

  /** Opens the layers. Returns the snapshots that are lost because a file is missing. */
  async load(): Promise<readonly CatalogEntry[]> {
    const { entries = [], rollback } = (await this.#files.readCatalog()) ?? {}
    this.rollback = rollback
    this.#lastNumber = entries.at(-1)?.number ?? 0
    for (const entry of entries.toReversed()) {
      const layer = await Layer.open(this.#files, entry)
      if (layer === undefined) break
      this.links = [{ ...entry, layer }, ...this.links]
    }
    return entries.slice(0, entries.length - this.links.length)
  }

  /** Deletes the files that belong to no snapshot, which a crash may have left. */
  async sweep(): Promise<void> {
    if ((await this.#files.readCatalog()) === undefined) return
    const used = this.links.flatMap(fileNamesOf)
    for (const name of await this.#files.list())
      if (!used.includes(name)) await this.#files.remove(name)
  }

  find(name: string): Link | undefined {
    return this.links.find((link) => link.name === name && !link.isRemoved)
  }

  /** Returns the layers of the snapshots from `first` on, and before `end`. */
  layersFrom(first: number, end: number = Infinity): Layer[] {
    return this.links.flatMap(({ number, layer }) => (number >= first && number < end ? layer : []))
  }

  /** Returns the layers that a snapshot needs and the next one does not. */
  ownLayersOf({ number }: Link): Layer[] {
    const next = this.links.find((link) => link.number > number && !link.isRemoved)
    return this.layersFrom(number, next?.number)
  }

  async add(info: SnapshotInfo, hasLog: boolean): Promise<void> {
    const number = ++this.#lastNumber
    const entry: CatalogEntry = { ...info, number, isRemoved: false, ...(hasLog && { hasLog }) }
    const layer = await Layer.create(this.#files, entry)
    try {
      await this.#replace([...this.links, { ...entry, layer }])
    } catch (error) {
      // The catalog may name it after all, but without its table it counts as lost. That loses the
      // older snapshots too, unless the catalog can be written back first.
      await layer.close()
      await this.save().catch(() => {})
      await this.#deleteFiles(entry)
      throw error
    }
  }

  async markRemoved(number: number): Promise<void> {
    await this.#replace(
      this.links.map((link) => (link.number === number ? { ...link, isRemoved: true } : link)),
    )
  }

  /** Deletes a layer whose blocks its predecessor has. */
  async deleteMerged(merged: Link): Promise<void> {
    await this.#replace(this.links.filter(({ number }) => number !== merged.number))
    await merged.layer.close()
    await this.#deleteFiles(merged)
  }

  /** Deletes the oldest layer. Its files go first, because a full disk may refuse the catalog. */
  async deleteOldest(): Promise<void> {
    const [oldest, ...rest] = this.links
    if (oldest === undefined) return
    await this.#deleteFiles(oldest)
    this.links = rest
    await oldest.layer.close()
    await this.save().catch(() => {}) // `load` leaves out an entry without files.
  }

  async beginRollback(number: number): Promise<void> {
    try {
      await this.#files.writeCatalog({ entries: entriesOf(this.links), rollback: number })
      this.rollback = number
    } catch (error) {
      // Only after this error is the new catalog in place, so that the next open acts on it.
      if (error instanceof FolderSyncError) this.rollback = number
      throw error
    }
  }

  /** Records the end of a rollback. Until that succeeds, the next open would undo new writes. */
  async endRollback(): Promise<void> {
    await this.save()
    this.rollback = undefined
  }

  save(): Promise<void> {
    return this.#replace(this.links)
  }

  async close(): Promise<void> {
    await Promise.all(this.links.map(({ layer }) => layer.close()))
  }

  async #replace(links: readonly Link[]): Promise<void> {
    await this.#files.writeCatalog({ entries: entriesOf(links) })
    this.links = links
  }

  async #deleteFiles(entry: CatalogEntry): Promise<void> {
    for (const name of fileNamesOf(entry)) await this.#files.remove(name)
  }
}
