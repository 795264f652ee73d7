import type { Segment } from '@mycelium/gateway'
import type { Clock, MonotonicMs, Random } from '@mycelium/interface'

/** The properties of a link between two machines. */
export interface DelayedLine {
  /** The one-way delay. */
  readonly delayMs: number
  /** The rate at which each machine can send, in Mbit/s. */
  readonly megabits: number
  /** The percentage of frames that are lost at random. @default 0 */
  readonly lossPercent?: number
  /** The site of each machine. Frames within a site bypass the link. @default each its own */
  readonly sites?: readonly number[]
}

export type LineChange = Partial<Pick<DelayedLine, 'delayMs' | 'lossPercent'>>

/** The queue limit, in milliseconds of sending. Further frames are dropped, as on any link. */
const QUEUE_MS = 100
/** The size of each frame's length prefix. */
const LENGTH_BYTES = 4
const ADDRESS_BYTES = 6
const BITS_PER_BYTE = 8
const KILO = 1_000

interface Waiting {
  readonly at: MonotonicMs
  readonly frame: Uint8Array
}

interface Port {
  readonly segment: Segment
  readonly site: number
  readonly queue: Waiting[]
  busyUntil: MonotonicMs
  isConnected: boolean
}

/** A user-space Ethernet switch whose links add latency, limit bandwidth and lose frames. */
export class DelayedSwitch {
  readonly #clock: Clock
  readonly #random: Random
  #line: DelayedLine
  readonly #ports: readonly Port[]
  /** The port of each learnt MAC address. */
  readonly #places = new Map<string, Port>()

  constructor(
    { clock, random }: { readonly clock: Clock; readonly random: Random },
    line: DelayedLine,
    all: readonly Segment[],
  ) {
    this.#clock = clock
    this.#random = random
    this.#line = line
    this.#ports = all.map((segment, index) => {
      const site = line.sites?.[index] ?? -1 - index
      return { segment, site, queue: [], busyUntil: -Infinity, isConnected: true }
    })
    for (const port of this.#ports) {
      port.segment.receive(
        (frames) => this.#sent(port, frames),
        () => {}, // its machine is gone
      )
    }
  }

  /** Connects or disconnects a port. Frames in flight to or from a disconnected port are lost. */
  setConnected(index: number, isConnected: boolean): void {
    const port = this.#ports[index]
    if (port) port.isConnected = isConnected
  }

  change(change: LineChange): void {
    this.#line = { ...this.#line, ...change }
  }

  #sent(from: Port, frames: Uint8Array): void {
    const view = new DataView(frames.buffer, frames.byteOffset, frames.length)
    for (let at = 0; at < frames.length;) {
      const end = at + LENGTH_BYTES + view.getUint32(at)
      const frame = frames.slice(at, end)
      this.#places.set(addressAt(frame, LENGTH_BYTES + ADDRESS_BYTES), from)
      this.#forward(from, frame, true)
      if (this.#places.get(addressAt(frame, LENGTH_BYTES))?.site !== from.site)
        this.#enqueue(from, frame)
      at = end
    }
  }

  #enqueue(from: Port, frame: Uint8Array): void {
    const now = this.#clock.now()
    const begin = Math.max(now, from.busyUntil)
    if (begin - now > QUEUE_MS || this.#random.below(100) < (this.#line.lossPercent ?? 0)) return
    const bits = (frame.length - LENGTH_BYTES) * BITS_PER_BYTE
    from.busyUntil = begin + bits / (this.#line.megabits * KILO)
    from.queue.push({ at: from.busyUntil + this.#line.delayMs, frame })
    if (from.queue.length === 1) this.#wait(from)
  }

  #wait(from: Port): void {
    const [first] = from.queue
    if (first) this.#clock.schedule(first.at, () => this.#deliver(from))
  }

  #deliver(from: Port): void {
    const now = this.#clock.now()
    const due = from.queue.findIndex(({ at }) => at > now)
    const arrived = from.queue.splice(0, due === -1 ? from.queue.length : due)
    for (const { frame } of arrived) this.#forward(from, frame, false)
    this.#wait(from)
  }

  /** Sends a frame to its receivers in the sender's site, or to those in the other sites. */
  #forward(from: Port, frame: Uint8Array, isNear: boolean): void {
    const place = this.#places.get(addressAt(frame, LENGTH_BYTES))
    for (const port of place ? [place] : this.#ports) {
      if (port === from || (port.site === from.site) !== isNear) continue
      if (port.isConnected && from.isConnected) port.segment.send(frame)
    }
  }
}

function addressAt(frame: Uint8Array, at: number): string {
  return Buffer.from(frame.buffer, frame.byteOffset + at, ADDRESS_BYTES).toString('hex')
}
