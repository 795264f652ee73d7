/** The index of a repository, which says in which pack each blob is. */
import type { AbortOptions } from '@mycelium/interface'
import { BlobTable } from './blob-table.ts'
import { readDocuments, type Unlocked } from './documents.ts'
import { pathOf } from './target.ts'

export type BlobType = 'data' | 'tree'

/** A blob in an index file, with restic's field names. */
export interface IndexedBlob {
  readonly id: string
  readonly type: BlobType
  readonly offset: number
  readonly length: number
  readonly uncompressed_length?: number
}

export interface IndexedPack {
  readonly id: string
  readonly blobs: readonly IndexedBlob[]
}

export interface BlobIndex extends Readonly<Record<BlobType, BlobTable>> {
  /** The paths of the index files that could not be read. Their blobs count as absent. */
  readonly damaged: readonly string[]
}

/** @param onPack - is called for each entry of each index file */
export async function loadIndex(
  repository: Unlocked,
  options: AbortOptions,
  onPack?: (pack: IndexedPack) => unknown,
): Promise<BlobIndex> {
  const index = { data: new BlobTable(), tree: new BlobTable(), damaged: [] as string[] }
  type File = { readonly packs: readonly IndexedPack[] | null }
  for await (const { id, value } of readDocuments<File>(repository, 'index', options)) {
    if (value === undefined) index.damaged.push(pathOf('index', id))
    for (const { id: pack, blobs } of value?.packs ?? []) {
      onPack?.({ id: pack, blobs })
      for (const { id, type, offset, length, uncompressed_length: uncompressedLength = 0 } of blobs)
        index[type].add(Buffer.from(id, 'hex'), { pack, offset, length, uncompressedLength })
    }
  }
  return index
}
