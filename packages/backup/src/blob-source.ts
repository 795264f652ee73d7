import type { AbortOptions } from '@mycelium/interface'
import { type BlobIndex, loadIndex } from './blob-index.ts'
import type { BlobTable } from './blob-table.ts'
import { incompleteIndex } from './catalog.ts'
import { MISSING } from './disk-tree.ts'
import type { Unlocked } from './documents.ts'
import { BackupDamagedError } from './errors.ts'
import { readBlobs } from './pack-reader.ts'

/** How often one read follows its blobs to other packs. Each prune moves them at most once. */
const MOVES_MAX = 4

/** Reads the data blobs of an open backup. It holds no lock, so a prune may move them meanwhile. */
export class BlobSource {
  readonly #repository: Unlocked
  /** The index whose numbers the callers use. */
  readonly #index: BlobIndex
  #newest: BlobTable
  #reloading: Promise<void> | undefined

  constructor(repository: Unlocked, index: BlobIndex) {
    this.#repository = repository
    this.#index = index
    this.#newest = index.data
  }

  /** Yields the content of blobs in the given order. Rejects with `ERR_BACKUP_DAMAGED`. */
  async *read(blobs: Int32Array, options: AbortOptions): AsyncGenerator<Buffer> {
    for (let done = 0, moves = 0; done < blobs.length; moves++) {
      const table = this.#newest
      const rest = blobs.subarray(done).map((blob) => this.#numberIn(table, blob))
      if (rest.includes(MISSING)) throw incompleteIndex(this.#repository, this.#index)
      try {
        for await (const bytes of readBlobs(this.#repository, table, rest, options)) {
          done++
          yield bytes
        }
      } catch (error) {
        if (!(error instanceof BackupDamagedError) || moves === MOVES_MAX) throw error
        if (this.#newest === table) await (this.#reloading ??= this.#reload(options))
        const blob = this.#numberIn(this.#newest, blobs[done] ?? MISSING)
        if (blob === MISSING || error.path.endsWith(this.#newest.locationOf(blob).pack)) throw error
      }
    }
  }

  #numberIn(table: BlobTable, blob: number): number {
    const { data } = this.#index
    return table === data || blob === MISSING ? blob : (table.find(data.idOf(blob)) ?? MISSING)
  }

  async #reload(options: AbortOptions): Promise<void> {
    try {
      this.#newest = (await loadIndex(this.#repository, options)).data
    } finally {
      this.#reloading = undefined
    }
  }
}
