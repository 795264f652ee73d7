import { networkInterfaces } from 'node:os'
import type { Clock, MonotonicMs } from '@mycelium/interface'
import { withClock } from '@mycelium/interface/system'
import { isTo, parseMac, replaceSender } from './core/ethernet.ts'
import { framesIn } from './core/frame-batch.ts'
import type { Segment, Tap } from './tap.ts'

/**
 * How long the interface's address is trusted after it was read or seen in a frame. A change in
 * that time costs a guest one retransmission.
 */
const TRUSTED_MS = 1_000

/** A TAP interface that its guests know by a MAC address that never changes. */
export interface FixedMacSegment extends Segment {
  /**
   * Returns the frames of guests with the fixed address in place of the interface's own, which a
   * guest may have learned from an earlier gateway. Apply it before anything that looks at the
   * destination.
   */
  readonly readdress: (frames: Uint8Array) => Uint8Array
}

/**
 * Hides the MAC address of a TAP interface behind `mac`. That address can change at any time: udev
 * replaces it a few milliseconds after the interface appears (`MACAddressPolicy=persistent`).
 *
 * @param tap - an interface with an IP address; the result takes ownership of it
 * @throws {RangeError} `mac` is malformed
 */
export function withFixedMac(
  tap: Tap,
  mac: string,
  deps: { readonly clock?: Clock } = {},
): FixedMacSegment {
  const { clock } = withClock(deps)
  const fixed = parseMac(mac)
  let [known, knownAt]: [Uint8Array, MonotonicMs] = [fixed, -Infinity]
  const current = (): Uint8Array => {
    const now = clock.now()
    if (now - knownAt < TRUSTED_MS) return known
    // An interface that is down is not listed.
    const [listed] = networkInterfaces()[tap.name] ?? []
    if (listed) known = parseMac(listed.mac)
    knownAt = now
    return known
  }
  return {
    readdress: (frames) => redirected(frames, { from: current(), to: fixed }),
    send: (frames) => tap.send(redirected(frames, { from: fixed, to: current() })),
    receive: (deliver, lost) =>
      tap.receive((frames) => {
        // Only this machine's kernel sends on the interface, so each frame shows its address.
        for (const frame of framesIn(frames)) known = replaceSender(frame, fixed)
        knownAt = clock.now()
        deliver(frames)
      }, lost),
    close: () => tap.close(),
  }
}

/** Replaces one destination. It changes only a copy, because other guests may keep the frames. */
function redirected(
  frames: Uint8Array,
  { from, to }: { readonly from: Uint8Array; readonly to: Uint8Array },
): Uint8Array {
  if (![...framesIn(frames)].some((frame) => isTo(frame, from))) return frames
  const copy = new Uint8Array(frames)
  for (const frame of framesIn(copy)) if (isTo(frame, from)) frame.set(to)
  return copy
}
