import { batchOf, framesIn } from './core/frame-batch.ts'
import { addressOf, type End, readPacket, TCP, withEnd } from './core/packet.ts'
import type { Segment } from './tap.ts'

/** An IPv4 address and TCP port that lead guests to a port at their gateway's own address. */
export interface Redirect {
  readonly address: string
  readonly port: number
  readonly localPort: number
}

/** A segment whose guests reach local servers at addresses that no interface has. */
export interface RedirectSegment extends Segment {
  /**
   * Replaces the redirects. Each needs a `localPort` of its own.
   * @throws {RangeError} an address is malformed; then nothing has changed
   */
  redirect(redirects: readonly Redirect[]): void
}

const keyOf = ({ address, port }: End): number => address * 0x1_0000 + port

/**
 * Adds destination NAT without state to a segment. A server sees the guest's own address.
 *
 * @param segment - the result takes ownership of it
 * @param address - this gateway's address on the segment
 * @throws {RangeError} `address` is malformed
 */
export function withRedirects(segment: Segment, address: string): RedirectSegment {
  const own = addressOf(address)
  /** What replaces the destination of a guest's packet, and the source of one for a guest. */
  let ends = { to: new Map<number, End>(), from: new Map<number, End>() }
  const translated = (frames: Uint8Array, side: 'to' | 'from'): Uint8Array => {
    if (ends[side].size === 0) return frames
    let isChanged = false
    const all = [...framesIn(frames)].map((frame) => {
      const packet = readPacket(frame)
      const end = packet?.protocol === TCP ? ends[side].get(keyOf(packet[side])) : undefined
      if (!packet || !end) return frame
      isChanged = true
      return withEnd(packet, side, end)
    })
    return isChanged ? batchOf(all) : frames
  }
  return {
    redirect: (redirects) => {
      const pairs = redirects.map((one) => ({
        seen: { address: addressOf(one.address), port: one.port },
        local: { address: own, port: one.localPort },
      }))
      ends = {
        to: new Map(pairs.map(({ seen, local }) => [keyOf(seen), local])),
        from: new Map(pairs.map(({ seen, local }) => [keyOf(local), seen])),
      }
    },
    send: (frames) => segment.send(translated(frames, 'to')),
    receive: (deliver, lost) =>
      segment.receive((frames) => deliver(translated(frames, 'from')), lost),
    close: () => segment.close(),
  }
}
