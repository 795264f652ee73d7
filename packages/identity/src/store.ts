import type { AbortOptions } from '@mycelium/interface'

/** The records that a node stores besides facts. All but `genesis` and `certificate` are secret. */
export type RecordName =
  | 'node-key'
  | 'network-key'
  | 'genesis'
  | 'certificate'
  | 'isolation-keys'
  | 'tokens'
  | 'peers'
  | 'members'

/** The records of a backup. It has no `members`, because earlier releases would refuse it. */
export const RECORD_NAMES: readonly RecordName[] = [
  'node-key',
  'network-key',
  'genesis',
  'certificate',
  'isolation-keys',
  'tokens',
  'peers',
]

/** The maximum size of a record. */
export const RECORD_BYTES_MAX: number = 2 ** 20
/** The maximum size of a fact's envelope. */
export const FACT_BYTES_MAX = 8192
/** The maximum number of pending calls. Further calls are refused. */
export const STORE_CALLS_MAX = 256

/**
 * The persistent store of a node's identity, for one process at a time. A resolved write survives a
 * power loss.
 *
 * Up to 256 calls may overlap, and they run in the order in which they were made. Bytes are copied
 * in and out. An abort cancels a waiting call, but one that has begun completes.
 *
 * Disposal waits for earlier calls; later ones reject with `ERR_IDENTITY_CLOSED`. Writes reject
 * with `ERR_IDENTITY_WRITE` if the disk fails (`doubt` means that the outcome is unknown), and with
 * `ERR_IDENTITY_FULL` at a limit. Reads reject with `ERR_IDENTITY_DAMAGED` if the data has changed.
 */
export interface IdentityStore extends AsyncDisposable {
  read(name: RecordName, options?: AbortOptions): Promise<Uint8Array | undefined>
  /**
   * Replaces a record atomically: a reader, or a restart after a crash, sees the old or the new
   * one.
   *
   * @throws {RangeError} it is larger than 1 MiB
   */
  write(name: RecordName, bytes: Uint8Array, options?: AbortOptions): Promise<void>
  remove(name: RecordName, options?: AbortOptions): Promise<void>
  /** Returns the envelopes of all facts, in the order in which they were appended. */
  facts(options?: AbortOptions): Promise<readonly Uint8Array[]>
  /**
   * Appends facts. A crash before it resolves leaves a prefix of them, possibly empty.
   *
   * @throws {RangeError} one is empty or longer than 8 KiB
   */
  appendFacts(envelopes: readonly Uint8Array[], options?: AbortOptions): Promise<void>
  /** Atomically replaces all facts, to drop expired ones. Throws like `appendFacts`. */
  replaceFacts(envelopes: readonly Uint8Array[], options?: AbortOptions): Promise<void>
}
