import type { AbortOptions, Place, PlaceFile } from '@mycelium/interface'

/** The credentials of a witness. For S3 they are the access key id and its secret. */
export interface PlaceLogin {
  readonly user: string
  readonly password: string
}

export interface PlaceInit {
  /**
   * The credentials. They are never taken from a variable, file or service.
   * @default none
   */
  readonly login?: PlaceLogin | undefined
  /**
   * The time after which a call rejects with `ERR_PLACE_UNAVAILABLE`.
   * @default 10_000
   */
  readonly timeoutMs?: number
}

/** An opened witness. */
export interface OpenedPlace extends Place {
  /** The normalised URL, which contains no secret. */
  readonly url: string
  /**
   * Resolves to true if the witness is on a disk or address of this machine, and so fails with it.
   * A server in a local guest or container with its own address is not detected.
   */
  isServedHere(options?: AbortOptions): Promise<boolean>
}

/** A range of a file, in bytes. */
export interface FilePart {
  readonly offset: number
  readonly length: number
}

/** One kind of witness. Its arguments are already checked, and `signal` aborts on timeout. */
export interface Backend {
  create(file: PlaceFile, beside: readonly PlaceFile[], signal: AbortSignal): Promise<boolean>
  read(path: string, signal: AbortSignal): Promise<Uint8Array | undefined>
  write(file: PlaceFile, signal: AbortSignal): Promise<void>
  remove(path: string, signal: AbortSignal): Promise<void>
  /** Reads a written file, or a part of it, up to the limit of a file store. */
  readLarge(
    path: string,
    part: FilePart | undefined,
    signal: AbortSignal,
  ): Promise<Uint8Array | undefined>
  /** Writes a file so that no reader ever sees a part of it. */
  writeAtomically(file: PlaceFile, signal: AbortSignal): Promise<void>
  /** Returns the names of the files in a directory. */
  list(folder: string, signal: AbortSignal): Promise<readonly string[]>
  isServedHere(signal: AbortSignal): Promise<boolean>
  close(): void
}
