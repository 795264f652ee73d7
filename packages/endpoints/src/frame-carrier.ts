import type { BulkChannel, BulkPriority } from '@mycelium/interface'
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

/** A frame up to this size costs less than its message and its system call, and shares them. */
const SMALL_BYTES_MAX: number = 16 * 1024
/** More saves messages, but then the two ends work in turns instead of at the same time. */
const SHARING_FRAMES_MAX = 4

/** Nobody waits for it: frames are sent in place, see `MuxStream`. */
const onReleased = (): void => {}

/**
 * Frames in the messages of a channel. Small ones of one turn travel in bundles, if the peer has
 * said that it reads those.
 */
export class FrameCarrier {
  readonly #channel: BulkChannel
  readonly #isOpener: boolean
  readonly #onFailed: (error: unknown) => void
  readonly #bundleBytesMax: number
  /** The opener greets after its first opening, the acceptor only who has greeted. */
  #isGreetingOwed: boolean
  #mayBundle = false
  #bundle: Uint8Array[][] = []
  #bundleBytes = 0
  #isFlushDue = false
  /** Settles when the channel has taken the last message of the class `bulk`. */
  #taken: Promise<void> = Promise.resolve()

  /** @param onFailed - the channel takes no more */
  constructor(channel: BulkChannel, isOpener: boolean, onFailed: (error: unknown) => void) {
    this.#channel = channel
    this.#isOpener = isOpener
    this.#onFailed = onFailed
    this.#isGreetingOwed = isOpener
    this.#bundleBytesMax = Math.min(BUNDLE_BYTES_MAX, channel.messageBytesMax)
  }

  /** Settles, never rejects, when there is room for the next one of its class. */
  send(frame: MuxFrame, priority: BulkPriority): Promise<void> {
    const parts = encodeFrame(frame)
    if (priority === 'control') return this.#sendMessage(parts, priority)
    const bytes = bundledBytes(parts)
    const isSmall = bytes <= Math.min(SMALL_BYTES_MAX, this.#bundleBytesMax)
    if (!isSmall || this.#bundleBytes + bytes > this.#bundleBytesMax) this.#flush()
    if (isSmall) this.#add(parts, bytes)
    else this.#taken = this.#sendMessage(parts, priority)
    if (!this.#isGreetingOwed) return this.#taken
    this.#isGreetingOwed = false
    return this.send(GREETING, priority)
  }

  /**
   * The frames of a message. A greeting is among them, for streams take it as credit that is late.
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
    for (const parts of messages) {
      this.#taken = this.#sendMessage(parts, 'bulk', parts !== messages.at(-1))
    }
  }

  #sendMessage(parts: Uint8Array[], priority: BulkPriority, mayWait = false): Promise<void> {
    return this.#channel.send(parts, { priority, onReleased, mayWait }).catch(this.#onFailed)
  }
}
