/** Numbers the bytes between a device and a guest, so that a new connection goes on exactly. */
import type { MonotonicMs } from '@mycelium/interface'
import { concatBytes } from '@mycelium/interface/bytes'
import { PAYLOAD_BYTES_MAX, type ToGuest } from './frames.ts'

/** The most unacknowledged bytes that the guest accepts. */
const WINDOW_BYTES = 16_384
/** The device is no longer read with this many bytes waiting: 90 s of 115,200 baud. */
const WAITING_BYTES_MAX = 2 ** 20
/** Older input is dropped, since a program would take it for news. Every failover is shorter. */
export const WAITING_MS_MAX = 120_000

interface Chunk {
  readonly bytes: Uint8Array
  readonly readAt: MonotonicMs
}

export class SerialStream {
  /** The guest's id of this stream. Another one means that the guest has booted again. */
  #session: bigint | undefined
  /** The bytes that were sent to the guest unacknowledged, and the offset of the first. */
  #inFlight: Uint8Array = new Uint8Array()
  #offset = 0
  /** When the last of them was read from the device. */
  #inFlightReadAt = 0
  /** The bytes from the device that follow those. */
  #waiting: Chunk[] = []
  #waitingBytes = 0
  #isConnected = false
  #writtenBytes = 0

  get isFull(): boolean {
    return this.#waitingBytes >= WAITING_BYTES_MAX
  }

  /** Takes bytes from the device. Like the other methods, it returns the frames to send. */
  read(bytes: Uint8Array, now: MonotonicMs): ToGuest[] {
    this.#waiting.push({ bytes, readAt: now })
    this.#waitingBytes += bytes.length
    return this.#sendable(now)
  }

  /** Notes that bytes from the guest have been written to the device. */
  written(count: number): ToGuest[] {
    this.#writtenBytes += count
    return [{ type: 'ack', offset: this.#writtenBytes }]
  }

  /** Takes the guest's greeting on a new connection. */
  resume(session: bigint, offset: number, now: MonotonicMs): ToGuest[] {
    if (session !== this.#session) {
      // No program of this guest has asked for what the device has sent so far.
      this.#session = session
      this.#waiting = []
      this.#inFlight = new Uint8Array()
      this.#waitingBytes = this.#offset = this.#writtenBytes = 0
    }
    this.acknowledged(offset, now)
    this.#waiting.unshift({ bytes: this.#inFlight, readAt: this.#inFlightReadAt })
    this.#waitingBytes += this.#inFlight.length
    this.#inFlight = new Uint8Array()
    this.#isConnected = true
    return [...this.written(0), ...this.#sendable(now)]
  }

  /** @throws {RangeError} the guest acknowledges bytes that it was not sent */
  acknowledged(offset: number, now: MonotonicMs): ToGuest[] {
    const count = offset - this.#offset
    if (count < 0 || count > this.#inFlight.length)
      throw new RangeError('the guest has acknowledged bytes that it was not sent')
    this.#inFlight = this.#inFlight.subarray(count)
    this.#offset = offset
    return this.#sendable(now)
  }

  disconnected(): void {
    this.#isConnected = false
  }

  #sendable(now: MonotonicMs): ToGuest[] {
    while (now - (this.#waiting[0]?.readAt ?? now) > WAITING_MS_MAX)
      this.#waitingBytes -= this.#waiting.shift()?.bytes.length ?? 0
    const frames: ToGuest[] = []
    while (this.#isConnected && this.#inFlight.length < WINDOW_BYTES) {
      const next = this.#waiting.shift()
      if (next === undefined) break
      const room = Math.min(WINDOW_BYTES - this.#inFlight.length, PAYLOAD_BYTES_MAX)
      const [bytes, rest] = [next.bytes.subarray(0, room), next.bytes.subarray(room)]
      if (rest.length > 0) this.#waiting.unshift({ ...next, bytes: rest })
      this.#inFlightReadAt = next.readAt
      this.#waitingBytes -= bytes.length
      this.#inFlight = concatBytes([this.#inFlight, bytes])
      if (bytes.length > 0) frames.push({ type: 'data', bytes })
    }
    return frames
  }
}
