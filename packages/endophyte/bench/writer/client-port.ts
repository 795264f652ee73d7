/** A port with one client behind it, whose small requests the guest answers. */
import type { VmPort, VmPortEvents } from '@mycelium/interface'
import { TypedTarget } from '@mycelium/interface/events'

export const REQUEST_INTERVAL_MS = 10
export const PAYLOAD_BYTES = 64

/** The offsets of a segment's headers and payload, after the four bytes of its length. */
const [ETHERNET, IP, TCP, PAYLOAD] = [4, 18, 38, 58]
export const SEGMENT_BYTES: number = PAYLOAD + PAYLOAD_BYTES

const CLIENT = { mac: [2, 0, 0, 0, 0, 1], ip: [192, 168, 1, 2], port: 40_000 } as const
const GUEST = { mac: [2, 0, 0, 0, 0, 2], ip: [192, 168, 1, 240], port: 8_080 } as const
const [IPV4, PROTOCOL_TCP, PUSH_AND_ACK] = [0x0800, 6, 0x18]

/** Returns a TCP segment without checksums. Its payload is the time of the request. */
function segment(isRequest: boolean, sequence: number, askedAt: number): Buffer {
  const [from, to] = isRequest ? [CLIENT, GUEST] : [GUEST, CLIENT]
  const bytes = Buffer.alloc(SEGMENT_BYTES)
  bytes.writeUInt32BE(SEGMENT_BYTES - ETHERNET)
  bytes.set([...to.mac, ...from.mac], ETHERNET)
  bytes.writeUInt16BE(IPV4, IP - 2)
  bytes.set([0x45, 0, 0, SEGMENT_BYTES - IP, 0, 0, 0x40, 0, 64, PROTOCOL_TCP], IP)
  bytes.set([...from.ip, ...to.ip], IP + 12)
  bytes.writeUInt16BE(from.port, TCP)
  bytes.writeUInt16BE(to.port, TCP + 2)
  bytes.writeUInt32BE(sequence, TCP + 4)
  bytes.writeUInt32BE(sequence + (isRequest ? 0 : PAYLOAD_BYTES), TCP + 8)
  bytes.set([0x50, PUSH_AND_ACK, 0xff, 0xff], TCP + 12)
  bytes.writeDoubleBE(askedAt, PAYLOAD)
  return bytes
}

const viewOf = ({ buffer, byteOffset }: Uint8Array): DataView => new DataView(buffer, byteOffset)

export function answerTo(request: Uint8Array): Uint8Array {
  const view = viewOf(request)
  return segment(false, view.getUint32(TCP + 4), view.getFloat64(PAYLOAD))
}

/** The times of one request, by `performance.now()`. */
export interface Exchange {
  readonly askedAt: number
  readonly answeredAt: number
  readonly releasedAt: number
}

export class ClientPort extends TypedTarget<VmPortEvents> implements VmPort {
  /** The requests whose answers have been released, in order. */
  readonly exchanges: Exchange[] = []
  readonly #held: (Omit<Exchange, 'releasedAt'> & { readonly checkpoint: number })[] = []
  #captures = 0
  #isOpen = false
  #timer: NodeJS.Timeout | undefined

  async activate(): Promise<void> {}

  receive(deliver: (frames: Uint8Array) => void): void {
    const startedAt = performance.now()
    let count = 0
    // A real client also sends while this process is busy, so late requests keep their due time.
    this.#timer = setInterval(() => {
      for (; startedAt + count * REQUEST_INTERVAL_MS <= performance.now(); count++) {
        deliver(segment(true, count * PAYLOAD_BYTES, startedAt + count * REQUEST_INTERVAL_MS))
      }
    }, REQUEST_INTERVAL_MS / 2)
  }

  send(frames: Uint8Array): void {
    for (let at = 0; at < frames.length; at += SEGMENT_BYTES) {
      const askedAt = viewOf(frames).getFloat64(at + PAYLOAD)
      this.#held.push({ askedAt, answeredAt: performance.now(), checkpoint: this.#captures + 1 })
    }
    if (this.#isOpen) this.release(Infinity)
  }

  capture(): void {
    this.#captures++
  }

  hold(): void {
    this.#isOpen = false
  }

  release(checkpoint: number): void {
    const count = this.#held.findLastIndex((one) => one.checkpoint <= checkpoint) + 1
    const releasedAt = performance.now()
    for (const one of this.#held.splice(0, count)) this.exchanges.push({ ...one, releasedAt })
  }

  open(): void {
    this.#isOpen = true
    this.release(Infinity)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#timer)
    await Promise.resolve()
  }
}
