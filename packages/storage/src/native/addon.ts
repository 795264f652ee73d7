/** The types of the native addon, and its loader. */
import type { Account } from '../core/owner/delegation.ts'
import { prebuildPath } from '../prebuilds.ts'

/** The terms of a delegation, as the native thread takes them. */
export interface NativeTerms {
  readonly loan: number
  /** The id of each replica's lane, or the loan number for the local one. Reads go to the first. */
  readonly replicas: readonly number[]
  readonly sizeBytes: number
  readonly pieceBytes: number
  readonly logBytesMax: number
  /** The deadline on {@link NativeLoop.now}, after which no request is answered. */
  readonly untilMs: number
  /** The XTS key, or empty for an unencrypted volume. */
  readonly key: Uint8Array
}

/** An account whose changes are all writes, with their data concatenated in `bytes`. */
export interface NativeAccount extends Omit<Account, 'changes'> {
  readonly offsets: readonly number[]
  readonly lengths: readonly number[]
  readonly bytes: Uint8Array
}

interface ClientInit {
  readonly front: number
  readonly isStructured: boolean
  readonly received: Uint8Array
  readonly unsent: Uint8Array
}

/**
 * A native thread and the objects on it, under ids that the caller chooses. The headers in
 * `native/src/storage` have the details. Descriptors are duplicated and bytes are copied. Only
 * `stop` blocks.
 */
export interface NativeLoop {
  stop(): void
  /** Returns and clears the ids that have a pending notification. */
  takeTold(): number[]
  answered(): number
  now(): number
  /** Releases unused memory. */
  trim(): void
  remove(name: number): void
  isClosed(laneOrClient: number): boolean

  /** Adds a lane. Both kinds notify when the handshake completes and when they close. */
  addOwnerLane(name: number, fd: number, key: Uint8Array): void
  addCopyLane(name: number, fd: number, key: Uint8Array, copy: string): void
  /** Returns whether every request sent on the lane has been answered. */
  isIdle(ownerLane: number): boolean

  addLoan(name: number, fd: number, sizeBytes: number, copy: string): void
  takeWants(loan: number): number[]
  grant(loan: number, want: number, sums: Uint32Array, unsaved: Uint32Array): void
  /**
   * Returns blocks that small writes wait for, which `takeWants` leaves out, and copies their old
   * content to `target`. The loan notifies of further ones only after this has returned none.
   */
  takeOld(loan: number, target: Uint8Array): number[]
  /** Reports that these blocks are saved. */
  grantSaves(loan: number, blocks: Uint32Array): void
  /**
   * Ends a loan.
   * @returns whether the kernel is done with the image; if not, it notifies later
   */
  endLoan(loan: number): boolean
  hasFlushFailed(loan: number): boolean
  sumsOf(loan: number, page: number): Uint32Array

  addFront(name: number): void
  stateOf(front: number): 'quiet' | 'busy' | 'drained' | 'serving'
  hold(front: number): void
  serve(front: number, terms: NativeTerms): void
  /**
   * Extends the deadline.
   * @returns how many milliseconds the slowest replica's reply is outstanding
   */
  extend(front: number, untilMs: number): number
  /** Returns the bytes that were written to each replica since the last call. */
  takeWritten(front: number): number
  /** Ends the delegation, and any `hold`. */
  recall(front: number): NativeAccount | undefined

  addClient(name: number, fd: number, init: ClientInit): void
  /** Returns the bytes that the thread passed on to the NBD server, or `null` at end of stream. */
  takePassed(client: number): Uint8Array | null | undefined
  reply(client: number, bytes: Uint8Array): void
  hasSent(client: number, leftBytes: number): boolean
}

/** The exports of `native/src/storage`. */
export interface StorageAddon {
  /** Throws if io_uring cannot be used. */
  probe(): void
  readonly NativeLoop: new (onTold: () => void) => NativeLoop
}

/** Loads the addon, or returns why it cannot be used. */
export function loadAddon(): StorageAddon | string {
  const module = { exports: {} as StorageAddon }
  try {
    process.dlopen(module, prebuildPath('storage.node'))
  } catch (error) {
    return `the addon does not load: ${(error as Error).message}`
  }
  try {
    module.exports.probe()
    return module.exports
  } catch (error) {
    return `io_uring is not available: ${(error as Error).message}`
  }
}
