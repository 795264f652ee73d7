import type { BulkChannel, BulkPriority } from '@mycelium/interface'
import { DATA_BYTES_MAX } from './constants.ts'
import type { MuxFrame } from './core/mux-types.ts'
import {
  BUNDLE_BYTES_MAX,
  bundledBytes,
  decodeFrames,
  encodeBundle,
  encodeFrame,
  GREETING,
  isGreeting,
} from './wire.ts'

/** The largest frame that is bundled. Copying it costs less than a message and a system call. */
const SMALL_BYTES_MAX: number = 16 * 1024
/** The most frames per bundle. More would make the two ends alternate instead of overlap. */
const SHARING_FRAMES_MAX = 4

export interface FrameCarrierInit {
  readonly isOpener: boolean
  /** Called when the channel rejects a message. */
  readonly onFailed: (error: unknown) => void
  /** Called once for each part of a sent frame, when its memory is no longer read. */
  readonly onReleased: ((part: Uint8Array) => void) | undefined
}

/**
 * Sends and receives frames as channel messages. Small frames from the same event loop iteration
 * are bundled, if the peer has announced support for that.
 */
export class FrameCarrier {
  readonly #channel: BulkChannel
  readonly #isOpener: boolean
  readonly #onFailed: (error: unknown) => void
  readonly #onReleased: FrameCarrierInit['onReleased']
  readonly #bundleBytesMax: number
  /** The opener greets after its first `open`. The acceptor greets only in reply. */
  #isGreetingOwed: boolean
  #mayBundle = false
  #bundle: Uint8Array[][] = []
  #bundleBytes = 0
  #isFlushDue = false
  /** Settles when the channel has accepted the last `bulk` message. */
  #taken: Promise<void> = Promise.resolve()

  constructor(channel: BulkChannel, { isOpener, onFailed, onReleased }: FrameCarrierInit) {
    this.#channel = channel
    this.#isOpener = isOpener
    this.#onFailed = onFailed
    this.#onReleased = onReleased
    this.#isGreetingOwed = isOpener
    this.#bundleBytesMax = Math.min(BUNDLE_BYTES_MAX, channel.messageBytesMax)
  }

  /** Sends a frame, and resolves when there is room for the next of its class. Never rejects. */
  send(frame: MuxFrame, priority: BulkPriority): Promise<void> {
    const parts = encodeFrame(frame)
    if (priority === 'control') return this.#sendMessage(parts, priority)
    const bytes = bundledBytes(parts)
    const isSmall = bytes <= Math.min(SMALL_BYTES_MAX, this.#bundleBytesMax)
    if (!isSmall || this.#bundleBytes + bytes > this.#bundleBytesMax) this.#flush()
    // More data usually follows a full frame, and can share its system call.
    const mayWait = bytes > DATA_BYTES_MAX
    if (isSmall) this.#add(parts, bytes)
    else this.#taken = this.#sendMessage(parts, priority, mayWait)
    if (!this.#isGreetingOwed) return this.#taken
    this.#isGreetingOwed = false
    return this.send(GREETING, priority)
  }

  /**
   * Decodes a message. A greeting is returned too, because streams ignore it as late credit.
   *
   * @throws {StreamFrameError} `ERR_ENDPOINTS_FRAME`
   */
  read(message: Uint8Array): readonly MuxFrame[] {
    const frames = decodeFrames(message)
    if (this.#mayBundle || !frames.some(isGreeting)) return frames
    this.#mayBundle = true
    this.#isGreetingOwed = !this.#isOpener
    return frames
  }

  #add(parts: Uint8Array[], bytes: number): void {
    this.#bundleBytes += bytes
    if (this.#bundle.push(parts) >= SHARING_FRAMES_MAX) return this.#flush()
    if (this.#isFlushDue) return
    this.#isFlushDue = true
    setImmediate(() => {
      this.#isFlushDue = false
      this.#flush()
    })
  }

  #flush(): void {
    const frames = this.#bundle
    this.#bundle = []
    this.#bundleBytes = 0
    const messages = this.#mayBundle && frames.length > 1 ? [[encodeBundle(frames)]] : frames
    if (messages !== frames) for (const parts of frames) this.#release(parts)
    for (const parts of messages) {
      this.#taken = this.#sendMessage(parts, 'bulk', parts !== messages.at(-1))
    }
  }

  #sendMessage(parts: Uint8Array[], priority: BulkPriority, mayWait = false): Promise<void> {
    const onReleased = (): void => this.#release(parts)
    return this.#channel.send(parts, { priority, onReleased, mayWait }).catch(this.#onFailed)
  }

  #release(parts: readonly Uint8Array[]): void {
    for (const part of parts) this.#onReleased?.(part)
  }
}
