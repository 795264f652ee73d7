import type { Signer } from '@mycelium/identity'

export interface StoredRecord {
  readonly height: number
  readonly data: Uint8Array
}

/** A member's durable state. It takes one write at a time, and reads may run concurrently. */
export interface VoteStore {
  /** The vote key. It is lost together with the records, and never outlives any of them. */
  readonly signer: Signer
  /**
   * Appends records atomically, and resolves once they are durable. Heights start at 0, never
   * decrease and have no gaps.
   */
  append(records: readonly StoredRecord[]): Promise<void>
  /** Returns the records of a height, in order. */
  read(height: number): Promise<Uint8Array[]>
  /** Durably replaces the snapshot. The records stay. */
  writeSnapshot(snapshot: Uint8Array): Promise<void>
  readSnapshot(): Promise<Uint8Array | undefined>
}
