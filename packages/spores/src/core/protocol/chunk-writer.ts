import { ByteWriter } from '@mycelium/raft/core'

/** The approximate size of one snapshot chunk. */
export const SNAPSHOT_PART_BYTES: number = 64 * 1_024

export type Chunks = Generator<Uint8Array, void, void>

/** Writes a snapshot in chunks, so that it is never in memory as a whole. */
export class ChunkWriter extends ByteWriter {
  constructor() {
    super(2 * SNAPSHOT_PART_BYTES)
  }

  /** Yields the buffered bytes if they fill a chunk. */
  *takeChunk(): Chunks {
    if (this.length < SNAPSHOT_PART_BYTES) return
    yield this.result
    this.clear()
  }
}
