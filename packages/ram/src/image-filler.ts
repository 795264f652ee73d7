import type { FillChunk, NativeImage } from './addon.ts'
import { FILLS_WAITING_MAX } from './constants.ts'

/** One message of a fill. */
export interface Fill extends FillChunk {
  /** Called once, when `payload` is no longer needed. */
  readonly onRead: () => void
}

/**
 * Writes all queued fills to an image with one call. Otherwise the image would wait after each fill
 * for the event loop, which can spend milliseconds reading a socket.
 */
export class ImageFiller {
  readonly #image: NativeImage
  #waiting: Fill[] = []
  #running: Promise<void> | undefined
  /** Resolves when the queued fills are taken. */
  #taken = Promise.withResolvers<void>()

  constructor(image: NativeImage) {
    this.#image = image
  }

  /**
   * Queues a fill, and resolves when another may be added.
   *
   * @param onFailed - called if the image rejects a pending fill; the fills after it are discarded
   */
  async add(fill: Fill, onFailed: (error: unknown) => void): Promise<void> {
    this.#waiting.push(fill)
    const { promise: taken } = this.#taken
    this.#running ??= this.#run(onFailed)
    if (this.#waiting.length >= FILLS_WAITING_MAX) await taken
  }

  /** Resolves when no fill is being written. */
  async idle(): Promise<void> {
    await this.#running
  }

  async #run(onFailed: (error: unknown) => void): Promise<void> {
    for (let fills = this.#take(); fills.length > 0; fills = this.#take()) {
      try {
        await this.#image.fill(fills)
      } catch (error) {
        fills.push(...this.#take())
        onFailed(error)
      }
      for (const { onRead } of fills) onRead()
    }
    this.#running = undefined
  }

  #take(): Fill[] {
    const taken = this.#waiting
    this.#waiting = []
    this.#taken.resolve()
    this.#taken = Promise.withResolvers<void>()
    return taken
  }
}
