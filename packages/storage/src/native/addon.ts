import type { Account } from '../core/delegation.ts'

export interface NativeTerms {
  readonly loan: number
  /** Names of lanes, or of the loan for the own copy. The first is read from. */
  readonly keepers: readonly number[]
  readonly sizeBytes: number
  readonly pieceBytes: number
  readonly logBytesMax: number
  /** By {@link NativeLoop.now}: nothing is answered from then on. */
  readonly untilMs: number
  /** Of XTS; empty: none. */
  readonly key: Uint8Array
}

/** The changes are writes, whose bytes follow each other. */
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
 * A thread, and what runs on it under names that the caller chooses; the headers of
 * `native/src/storage` say more. Descriptors are duplicated and bytes copied. Only `stop` waits.
 */
export interface NativeLoop {
  stop(): void
  /** Names at which there is something to look. */
  takeTold(): number[]
  answered(): number
  now(): number
  /** Gives spare memory back. */
  trim(): void
  remove(name: number): void
  isClosed(laneOrClient: number): boolean

  /** Each tells when its handshake is over, and when it is closed. */
  addOwnerLane(name: number, fd: number, key: Uint8Array): void
  addCopyLane(name: number, fd: number, key: Uint8Array, copy: string): void
  /** Whether all that it was ever given is answered. */
  isIdle(ownerLane: number): boolean

  addLoan(name: number, fd: number, sizeBytes: number, copy: string): void
  takeWants(loan: number): number[]
  grant(loan: number, want: number, sums: Uint32Array): void
  /** @returns whether the kernel is done with the image; if not, it tells when */
  endLoan(loan: number): boolean
  hasFlushFailed(loan: number): boolean
  sumsOf(loan: number, page: number): Uint32Array

  addFront(name: number): void
  stateOf(front: number): 'quiet' | 'busy' | 'drained' | 'serving'
  hold(front: number): void
  serve(front: number, terms: NativeTerms): void
  /** @returns for how many milliseconds the slowest copy has owed an answer */
  extend(front: number, untilMs: number): number
  /** Ends holding too. */
  recall(front: number): NativeAccount | undefined

  addClient(name: number, fd: number, init: ClientInit): void
  /** @returns `null` at the end */
  takePassed(client: number): Uint8Array | null | undefined
  reply(client: number, bytes: Uint8Array): void
  hasSent(client: number, leftBytes: number): boolean
}

/** What `native/src/storage` gives to JavaScript. */
export interface StorageAddon {
  /** Throws if io_uring cannot be used. */
  probe(): void
  readonly NativeLoop: new (onTold: () => void) => NativeLoop
}
