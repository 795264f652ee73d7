import type { BulkPriority } from '@mycelium/interface'
import type { World } from '@mycelium/simulator'
import type { OutgoingMessage } from '../src/core/session-types.ts'

/** The bytes that a simulated stream buffers before it signals backpressure. */
const STREAM_BYTES_MAX = 300

/**
 * One direction of a connection. It reads written buffers later, without copying them first, in
 * chunks of random size. The chunks arrive in order after a random delay. From a random byte on,
 * everything is lost.
 */
export class SimStream {
  readonly #world: World
  readonly #arrive: (bytes: Uint8Array) => void
  readonly #writable: () => void
  readonly #queue: { bytes: Uint8Array; readonly done: () => void }[] = []
  #queuedBytes = 0
  #bytesLeft: number
  readonly #delayMs: number
  readonly #pauseMs: () => number
  #lastArrival = 0
  #busy = false
  #isOpen = true
  /** Called once, when the stream starts to lose bytes. */
  onCut: () => void = () => {}

  constructor(
    world: World,
    init: {
      bytesLeft: number
      delayMs: number
      /** Returns the current pause between two chunks. */
      pauseMs: () => number
      arrive: (bytes: Uint8Array) => void
      writable: () => void
    },
  ) {
    this.#world = world
    this.#bytesLeft = init.bytesLeft
    this.#delayMs = init.delayMs
    this.#pauseMs = init.pauseMs
    this.#arrive = init.arrive
    this.#writable = init.writable
  }

  /** True once the stream has started to lose bytes. */
  get isCut(): boolean {
    return this.#bytesLeft <= 0
  }

  /** Cancels the stream's future cut, unless it has already happened. */
  heal(): void {
    if (!this.isCut) this.#bytesLeft = Number.MAX_SAFE_INTEGER
  }

  get takesMore(): boolean {
    return this.#isOpen && this.#queuedBytes < STREAM_BYTES_MAX
  }

  /** Queues `parts`, and calls `done` when the stream no longer reads them. */
  write(parts: readonly Uint8Array[], done: () => void = () => {}): void {
    if (!this.#isOpen) return done()
    parts.forEach((bytes, index) => {
      this.#queue.push({ bytes, done: index === parts.length - 1 ? done : () => {} })
      this.#queuedBytes += bytes.byteLength
    })
    this.#work()
  }

  /**
   * Closes the writing side. Queued buffers are released unread, and bytes in flight still arrive.
   */
  close(): void {
    this.#isOpen = false
    for (const { done } of this.#queue.splice(0)) done()
  }

  #work(): void {
    if (this.#busy || !this.#isOpen || this.#queue.length === 0) return
    this.#busy = true
    const { clock, random } = this.#world
    clock.schedule(clock.now() + this.#pauseMs() + random.below(3), () => {
      this.#busy = false
      const wasFull = !this.takesMore
      this.#transmit(1 + random.below(200))
      if (wasFull && this.takesMore) this.#writable()
      this.#work()
    })
  }

  #transmit(bytesMax: number): void {
    const { clock, random } = this.#world
    const first = this.#queue[0]
    if (first === undefined || !this.#isOpen) return
    const size = Math.min(bytesMax, first.bytes.byteLength)
    const sent = Uint8Array.from(first.bytes.subarray(0, Math.min(size, this.#bytesLeft)))
    first.bytes = first.bytes.subarray(size)
    if (first.bytes.byteLength === 0) {
      this.#queue.shift()
      first.done()
    }
    this.#queuedBytes -= size
    if (sent.byteLength > 0) {
      const at = Math.max(this.#lastArrival, clock.now() + this.#delayMs + 1 + random.below(10))
      this.#lastArrival = at
      clock.schedule(at, () => this.#arrive(sent))
    }
    const vanished = this.#bytesLeft > 0 && this.#bytesLeft <= size
    this.#bytesLeft -= sent.byteLength
    if (vanished) this.onCut()
  }
}

/** A simulated message, whose content is derived from its priority and number. */
export interface SimMessage extends OutgoingMessage {
  readonly number: number
  accepted: boolean
  releasedCount: number
  /** The number of writes that still read its memory. */
  holds: number
  /** True if it is to be released once `holds` reaches 0. */
  isFree: boolean
  rejectedCount: number
}

export function contentOf(priority: BulkPriority, number: number, bytes: number): Uint8Array {
  const salt = priority === 'bulk' ? 7 : 131
  return Uint8Array.from({ length: bytes }, (_, index) => (number * 31 + index * 17 + salt) & 0xff)
}
