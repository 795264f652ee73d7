import { type BlockVolume, VOLUME_OPERATIONS_MAX } from '@mycelium/interface'
import { type ByteAccess, createByteAccess } from '@mycelium/volume'

/** The state that all connections to a volume share: write ordering and the operation limit. */
export class ServedVolume {
  readonly volume: BlockVolume
  readonly bytes: ByteAccess
  #inFlight = 0
  /** The requests waiting for a slot, bounded by the connections' own limits. */
  readonly #waiting: (() => void)[] = []

  constructor(volume: BlockVolume) {
    this.volume = volume
    this.bytes = createByteAccess(volume)
  }

  /**
   * Takes an operation slot, and returns a promise if it must wait. Call {@link leave} afterwards.
   */
  enter(): Promise<void> | undefined {
    if (this.#inFlight < VOLUME_OPERATIONS_MAX) {
      this.#inFlight++
      return undefined
    }
    return new Promise((resolve) => {
      this.#waiting.push(resolve)
    })
  }

  leave(): void {
    const next = this.#waiting.shift()
    if (next === undefined) this.#inFlight--
    else next() // the slot passes to the waiter
  }
}
