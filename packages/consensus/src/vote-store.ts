import type { Signer } from '@mycelium/identity'

export interface StoredRecord {
  readonly height: number
  readonly data: Uint8Array
}

/** What a member must not forget. One write at a time; reads may run beside it. */
export interface VoteStore {
  /** The vote key. It is lost with the records, and never outlives one of them. */
  readonly signer: Signer
  /** Durable when it resolves, all or none. Heights begin at 0, never fall and have no gap. */
  append(records: readonly StoredRecord[]): Promise<void>
  /** The records of a height, in order. */
  read(height: number): Promise<Uint8Array[]>
  /** Replaces the snapshot, durably. Records stay. */
  writeSnapshot(snapshot: Uint8Array): Promise<void>
  readSnapshot(): Promise<Uint8Array | undefined>
}
