import type { AbortOptions, Place, PlaceFile } from '@mycelium/interface'

/** For S3: the id of the access key, and its secret. */
export interface PlaceLogin {
  readonly user: string
  readonly password: string
}

export interface PlaceInit {
  /** The only source of a log-in: no variable, file or service is asked. @default none */
  readonly login?: PlaceLogin | undefined
  /** Until a call without an answer rejects with `ERR_PLACE_UNAVAILABLE`. @default 10_000 */
  readonly timeoutMs?: number
}

export interface OpenedPlace extends Place {
  /** In its normal spelling. It holds no secret. */
  readonly url: string
  /**
   * Is it on a disk of this machine, or at one of its addresses? Then it dies with it. A server in
   * a guest or container of this machine that has an address of its own is not recognised.
   */
  isServedHere(options?: AbortOptions): Promise<boolean>
}

/** One kind of place. Arguments are checked; `signal` says that the time of a call is over. */
export interface Backend {
  create(file: PlaceFile, beside: readonly PlaceFile[], signal: AbortSignal): Promise<boolean>
  read(path: string, signal: AbortSignal): Promise<Uint8Array | undefined>
  write(file: PlaceFile, signal: AbortSignal): Promise<void>
  remove(path: string, signal: AbortSignal): Promise<void>
  isServedHere(signal: AbortSignal): Promise<boolean>
  close(): void
}
