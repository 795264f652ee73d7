/**
 * Decides which of a guest's frames each gateway needs (ADR 132).
 *
 * A TCP connection's data leaves through the gateway by which its peer's segments arrive. The
 * others only prepare to take its place. For that they need the segments without data, those that
 * open or end the connection, and the last one, which the peer answers through whichever gateway
 * passes it on. That answer moves the connection there, and tells the guest what to send again.
 */
import { SOURCE_AT } from './ethernet.ts'
import { batchOf, type FrameBatch, framesIn } from './frame-batch.ts'
import {
  FRAGMENT_OFFSET,
  IP_AT,
  IP_BYTES_MIN,
  IPV4,
  MORE_FRAGMENTS,
  TCP,
  TCP_FLAGS_AT,
} from './packet.ts'
import { Recent } from './recent.ts'
import { ACK, HEADER_WORDS_AT, PUSH, TCP_BYTES_MIN, uint16At, uint32At } from './tcp-segment.ts'
import { isTagged } from './vlan-switch.ts'

/** How many connections are followed. A forgotten one goes to all gateways for one round trip. */
export const PATHS_KEPT = 1_024
/** A connection is followed from its first frame of this size, so that small answers cost less. */
const FOLLOWED_BYTES_MIN = 1_000
const TAG_BYTES = 4
/** The flags of explicit congestion notification (RFC 3168), which any segment may have. */
const CONGESTION = 0xc0

/** How the last segment of a connection's peer has arrived. */
interface Path<Gateway> {
  gateway: Gateway | undefined
  /** The segment's source MAC address. */
  mac: number
  /** True if the gateway's machine may have routed it, so that the answer follows its own route. */
  isRouted: boolean
}

/** A frame of the guest, with what is known about its way. */
export interface RoutedFrame<Gateway> {
  readonly frame: Uint8Array
  /** Identifies its TCP connection, if it has one. */
  readonly connection: string | undefined
  /** The only gateway that sends it on, if it is a segment with data and that gateway is known. */
  readonly sender: Gateway | undefined
}

/** Reads a MAC address as a number. */
export function macAt(bytes: Uint8Array, at: number): number {
  return uint16At(bytes, at) * 2 ** 32 + uint32At(bytes, at + 2)
}

/** Returns the offset of the IP header if the frame is a whole TCP segment without IP options. */
function ipAtOf(frame: Uint8Array): number | undefined {
  const at = isTagged(frame) ? IP_AT + TAG_BYTES : IP_AT
  const isTcp = uint16At(frame, at - 2) === IPV4 && frame[at] === 0x45 && frame[at + 9] === TCP
  const isWhole = (uint16At(frame, at + 6) & (MORE_FRAGMENTS | FRAGMENT_OFFSET)) === 0
  return isTcp && isWhole && frame.length >= at + IP_BYTES_MIN + TCP_BYTES_MIN ? at : undefined
}

/** @param guest - 0 if the guest is the segment's source, and 1 if it is the destination */
function connectionOf(frame: Uint8Array, ipAt: number, guest: 0 | 1): string {
  const [own, peer] = [ipAt + 12 + 4 * guest, ipAt + 16 - 4 * guest]
  return String.fromCharCode(
    ipAt === IP_AT ? 0 : uint16At(frame, IP_AT),
    uint16At(frame, own),
    uint16At(frame, own + 2),
    uint16At(frame, peer),
    uint16At(frame, peer + 2),
    uint16At(frame, ipAt + IP_BYTES_MIN + 2 * guest),
    uint16At(frame, ipAt + IP_BYTES_MIN + 2 - 2 * guest),
  )
}

/** Returns true for a segment that has data, and neither opens nor ends its connection. */
function isPlainData(frame: Uint8Array, ipAt: number): boolean {
  const tcpAt = ipAt + IP_BYTES_MIN
  const flags = (frame[tcpAt + TCP_FLAGS_AT] ?? 0) & ~(PUSH | CONGESTION)
  const headerBytes = IP_BYTES_MIN + 4 * ((frame[tcpAt + HEADER_WORDS_AT] ?? 0) >> 4)
  return flags === ACK && uint16At(frame, ipAt + 2) > headerBytes
}

/** Learns through which gateway each of a guest's transfers runs. */
export class ConnectionPaths<Gateway> {
  readonly #paths = new Recent<string, Path<Gateway>>(PATHS_KEPT)

  /** @param own - the gateway's MAC address, if it has named one */
  arrived(gateway: Gateway, own: number | undefined, { bytes }: FrameBatch): void {
    for (const frame of framesIn(bytes)) {
      const ipAt = ipAtOf(frame)
      const path = ipAt === undefined ? undefined : this.#paths.get(connectionOf(frame, ipAt, 1))
      if (path === undefined) continue
      path.gateway = gateway
      path.mac = macAt(frame, SOURCE_AT)
      path.isRouted = own === undefined || path.mac === own
    }
  }

  route({ bytes }: FrameBatch): RoutedFrame<Gateway>[] {
    const routed: RoutedFrame<Gateway>[] = []
    for (const frame of framesIn(bytes)) {
      const ipAt = ipAtOf(frame)
      const connection = ipAt === undefined ? undefined : connectionOf(frame, ipAt, 0)
      const isData = ipAt !== undefined && isPlainData(frame, ipAt)
      const sender = connection && isData ? this.#senderOf(connection, frame) : undefined
      routed.push({ frame, connection, sender })
    }
    return routed
  }

  #senderOf(connection: string, frame: Uint8Array): Gateway | undefined {
    const path = this.#paths.get(connection)
    if (path) return path.isRouted && path.mac !== macAt(frame, 0) ? undefined : path.gateway
    if (frame.length >= FOLLOWED_BYTES_MIN)
      this.#paths.set(connection, { gateway: undefined, mac: 0, isRouted: false })
    return undefined
  }
}

/** Selects the frames for one gateway. Those of each connection stay in order. */
export class FrameShare<Gateway> {
  readonly #gateway: Gateway
  /** The last segment of each connection, if the gateway does not have it yet. */
  readonly #last = new Map<string, Uint8Array>()

  constructor(gateway: Gateway) {
    this.#gateway = gateway
  }

  /**
   * Returns the gateway's part of `all`, which is not copied if the gateway needs the whole.
   * @param isComplete - false if more frames follow before any of these can be released
   */
  take(all: FrameBatch, routed: readonly RoutedFrame<Gateway>[], isComplete: boolean): FrameBatch {
    const frames: Uint8Array[] = []
    let isAll = true
    for (const { frame, connection = '', sender = this.#gateway } of routed) {
      if (sender !== this.#gateway) {
        this.#last.set(connection, frame)
        isAll = false
        continue
      }
      const before = this.#last.get(connection)
      if (before) {
        frames.push(before)
        this.#last.delete(connection)
      }
      frames.push(frame)
    }
    if (isComplete) {
      frames.push(...this.#last.values())
      this.#last.clear()
    }
    const count = frames.length
    return isAll && count === all.count ? all : { bytes: batchOf(frames), count }
  }
}
