import type { Signer } from '@mycelium/identity'
import type { StoredRecord, VoteStore } from '../src/vote-store.ts'

/** An in-memory vote store that outlives the members that use it. */
export class MemoryVotes implements VoteStore {
  readonly signer: Signer
  heights: Uint8Array[][] = []
  /**
   * These hooks run before a write is durable, and before its writer is told. After a crash they
   * never resolve.
   */
  beforeWrite: (() => Promise<void>) | undefined
  afterWrite: (() => Promise<void> | undefined) | undefined
  #snapshot: Uint8Array | undefined

  constructor(signer: Signer) {
    this.signer = signer
  }

  async append(records: readonly StoredRecord[]): Promise<void> {
    await this.beforeWrite?.()
    for (const { height, data } of records) (this.heights[height] ??= []).push(data)
    await this.afterWrite?.()
  }

  read(height: number): Promise<Uint8Array[]> {
    return Promise.resolve([...(this.heights[height] ?? [])])
  }

  async writeSnapshot(snapshot: Uint8Array): Promise<void> {
    await this.beforeWrite?.()
    this.#snapshot = snapshot
    await this.afterWrite?.()
  }

  readSnapshot(): Promise<Uint8Array | undefined> {
    return Promise.resolve(this.#snapshot)
  }
}
