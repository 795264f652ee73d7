import type { Duplex } from 'node:stream'
import type { Clock } from '@mycelium/interface'
import { LeaseFrameError } from './errors.ts'
import type { LeaseLink, LeaseLinkHandlers } from './lease-link.ts'
import {
  createFrameSplitter,
  decodeLeaseServerFrame,
  encodeLeaseClientFrame,
  withLength,
} from './wire.ts'
import type { LeaseClientFrame } from './wire.ts'

/** The first reconnect delay. A restarting lease server is back within tens of milliseconds. */
const BACKOFF_MS_MIN = 5
/** The longest reconnect delay. Longer waits would use up the TTL of a held lease. */
const BACKOFF_MS_MAX = 250
/** The most bytes buffered for a server that does not read. Above it, the connection is dropped. */
const UNSENT_BYTES_MAX = 2 ** 20

/** A connection to the lease server that reconnects automatically. */
export class UnixLink implements LeaseLink {
  readonly #clock: Clock
  readonly #connect: () => Duplex
  readonly #handlers: LeaseLinkHandlers
  #stream: Duplex | undefined
  #isUp = false
  #isWanted = false
  #backoffMs = BACKOFF_MS_MIN
  #cancelRetry: (() => void) | undefined
  #closed: Promise<void> = Promise.resolve()

  constructor(clock: Clock, connect: () => Duplex, handlers: LeaseLinkHandlers) {
    this.#clock = clock
    this.#connect = connect
    this.#handlers = handlers
  }

  get isUp(): boolean {
    return this.#isUp
  }

  /** Connects, and stays connected until {@link UnixLink.close}. */
  want(): void {
    this.#isWanted = true
    if (this.#stream === undefined && this.#cancelRetry === undefined) this.#open()
  }

  /** Drops the frame while the link is down. The client resends what it needs. */
  send(frame: LeaseClientFrame): void {
    if (!this.#isUp || this.#stream === undefined) return
    this.#stream.write(withLength(encodeLeaseClientFrame(frame)))
    if (this.#stream.writableLength > UNSENT_BYTES_MAX) this.#stream.destroy()
  }

  async close(): Promise<void> {
    this.#isWanted = false
    this.#cancelRetry?.()
    this.#stream?.destroy()
    await this.#closed
  }

  #open(): void {
    const stream = this.#connect()
    const splitter = createFrameSplitter()
    this.#stream = stream
    stream.once('connect', () => {
      this.#isUp = true
      this.#handlers.onUp()
    })
    stream.on('data', (chunk: Buffer) => {
      try {
        for (const body of [...splitter.push(chunk)]) {
          if (stream.destroyed) return
          this.#handlers.onFrame(decodeLeaseServerFrame(body))
          this.#backoffMs = BACKOFF_MS_MIN
        }
      } catch (error) {
        if (!(error instanceof LeaseFrameError)) throw error
        stream.destroy()
      }
    })
    stream.on('error', () => undefined) // 'close' follows
    this.#closed = new Promise((resolve) => {
      stream.once('close', () => {
        this.#onClose()
        resolve()
      })
    })
    stream.once('end', () => stream.destroy())
  }

  #onClose(): void {
    const wasUp = this.#isUp
    this.#isUp = false
    this.#stream = undefined
    if (this.#isWanted) {
      const at = this.#clock.now() + this.#backoffMs
      this.#backoffMs = Math.min(2 * this.#backoffMs, BACKOFF_MS_MAX)
      this.#cancelRetry = this.#clock.schedule(at, () => {
        this.#cancelRetry = undefined
        this.#open()
      })
    }
    if (wasUp) this.#handlers.onDown()
  }
}
