import type { AbortOptions } from '@mycelium/interface'
import { Serial } from '@mycelium/interface/serial'
import { IdentityClosedError, IdentityFullError } from './disk-errors.ts'
import { FACT_BYTES_MAX, RECORD_BYTES_MAX, STORE_CALLS_MAX } from './store.ts'

/** Runs a store's calls one at a time, as {@link IdentityStore} requires. */
export class StoreCalls {
  readonly #serial = new Serial()
  #count = 0
  #closed: Promise<void> | undefined

  async run<T>({ signal }: AbortOptions, body: () => Promise<T> | T): Promise<T> {
    signal?.throwIfAborted()
    if (this.#closed !== undefined) throw new IdentityClosedError('identity store')
    if (this.#count >= STORE_CALLS_MAX) {
      throw new IdentityFullError('concurrent calls of one store', STORE_CALLS_MAX)
    }
    this.#count++
    return await this.#serial.run(async () => {
      try {
        signal?.throwIfAborted()
        return await body()
      } finally {
        this.#count--
      }
    })
  }

  /** Idempotent. `release` runs after the last call. */
  close(release: () => Promise<void>): Promise<void> {
    return (this.#closed ??= this.#serial.run(release))
  }
}

/**
 * Checks a record's size and returns a copy.
 * @throws {RangeError}
 */
export function checkedRecord(bytes: Uint8Array): Uint8Array {
  if (bytes.length > RECORD_BYTES_MAX) {
    throw new RangeError(`bytes: at most ${RECORD_BYTES_MAX} in one record, got ${bytes.length}`)
  }
  return Uint8Array.from(bytes)
}

/**
 * Checks the sizes of facts and returns copies.
 * @throws {RangeError}
 */
export function checkedFacts(envelopes: readonly Uint8Array[]): readonly Uint8Array[] {
  return envelopes.map((one, index) => {
    if (one.length > 0 && one.length <= FACT_BYTES_MAX) return Uint8Array.from(one)
    const what = `1..${FACT_BYTES_MAX} bytes, got ${one.length}`
    throw new RangeError(`envelopes: number ${index} has to have ${what}`)
  })
}
