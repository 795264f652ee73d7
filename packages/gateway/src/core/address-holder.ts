/**
 * Decides what one holder of a virtual IP sends, when others may believe that they hold it too.
 *
 * A lease that lasts can have two holders for a while. Both pass only released frames, so no client
 * sees anything wrong. But they share a MAC address, and a switch sends everything to the one that
 * spoke last. So announcements carry the lease's epoch. The older holder gives up when it hears the
 * newer one, and the newer one announces itself again when it hears the older one. A holder that
 * may have been deposed announces itself often, and once more when it falls silent, so that the
 * newer holder always has the last word.
 */
import type { FencingEpoch, MonotonicMs } from '@mycelium/interface'
import { viewOf } from '@mycelium/interface/bytes'
import { AddressClaim, type ClaimState } from './address-claim.ts'
import { type Arp, arpFrame, readArp, type Station } from './ethernet.ts'
import { LENGTH_BYTES } from './frame-batch.ts'

/** The interval of announcements while the lease is late. */
export const LATE_ANNOUNCEMENT_MS = 500
/**
 * The pauses between the announcements of a holder that begins, or that has heard an older one.
 * They make up for a lost broadcast, and for frames of the older holder that were still on the way.
 */
const REPEATS_MS = [50, 150, 300, 500, 1_000]
/** The epoch follows the ARP packet and this marker, in bytes that are otherwise padding. */
const MARKER = [0x65, 0x70, 0x6f, 0x63, 0x68, 0x3a]
const MARKER_AT = 42
const EPOCH_AT = MARKER_AT + MARKER.length
const ANNOUNCEMENT_BYTES = 60

/** What a holder may do: act under a lease that is in time, act under a late one, or nothing. */
export type Standing = 'timely' | 'late' | 'silent'

export interface AddressHolderInit {
  /** The epoch of a lease that lasts. Any other lease excludes a second holder by itself. */
  readonly epoch?: FencingEpoch | undefined
  readonly wasHeld?: boolean | undefined
}

function isAnnouncement(arp: Arp | undefined): arp is Arp {
  return arp?.isQuestion === true && arp.by.address === arp.address
}

function epochIn(frame: Uint8Array): FencingEpoch | undefined {
  const isMarked = MARKER.every((byte, index) => frame[MARKER_AT + index] === byte)
  const isWhole = frame.length >= ANNOUNCEMENT_BYTES
  return isMarked && isWhole ? viewOf(frame).getBigUint64(EPOCH_AT) : undefined
}

export class AddressHolder {
  readonly #self: Station
  readonly #epoch: FencingEpoch | undefined
  readonly #claim: AddressClaim
  readonly #announcement: Uint8Array
  #standing: Standing = 'silent'
  #announcedAt: MonotonicMs = -Infinity
  /** The pauses before the announcements that are still owed. */
  #repeatsMs: number[] = []
  /** True if a frame has left since the last announcement. A newer holder may not have heard it. */
  #hasSpoken = false
  #isDeposed = false

  constructor(self: Station, { epoch, wasHeld }: AddressHolderInit) {
    this.#self = self
    this.#epoch = epoch
    this.#claim = new AddressClaim(self, wasHeld)
    this.#announcement = new Uint8Array(ANNOUNCEMENT_BYTES)
    this.#announcement.set(arpFrame('request', self, self).subarray(LENGTH_BYTES))
    if (epoch === undefined) return
    this.#announcement.set(MARKER, MARKER_AT)
    viewOf(this.#announcement).setBigUint64(EPOCH_AT, epoch)
  }

  get state(): ClaimState {
    return this.#claim.state
  }

  /** True once a newer holder was heard. That is final. */
  get isDeposed(): boolean {
    return this.#isDeposed
  }

  /** Returns when `send` is due next, if the standing does not change before. */
  nextDeadline(): MonotonicMs {
    if (this.#standing === 'silent') return Infinity
    return Math.min(this.#claim.nextDeadline(), this.#announceAt)
  }

  /** Returns what may leave now: an ARP frame that is due, followed by `frames`. */
  send(frames: readonly Uint8Array[], standing: Standing, now: MonotonicMs): readonly Uint8Array[] {
    const wasServing = this.#standing !== 'silent' && this.state.is === 'held'
    this.#standing = this.#isDeposed ? 'silent' : standing
    if (this.#standing === 'silent') {
      const mustTell = this.#hasSpoken && this.#epoch !== undefined && this.state.is === 'held'
      return mustTell ? [this.#announce(now)] : []
    }
    const claimed = this.#claim.tick(now)
    if (this.state.is !== 'held') return claimed ? [claimed, ...frames] : frames
    const isDue = now >= this.#announceAt
    if (isDue) this.#repeatsMs.shift()
    if (!wasServing && this.#epoch !== undefined) this.#repeatsMs = [...REPEATS_MS]
    const all = claimed || isDue || !wasServing ? [this.#announce(now), ...frames] : frames
    this.#hasSpoken ||= frames.length > 0
    return all
  }

  /** Handles a frame from the LAN, and returns the replies. Pass them to `send`, even if none. */
  hear(frame: Uint8Array, standing: Standing, now: MonotonicMs): readonly Uint8Array[] {
    const arp = readArp(frame)
    if (isAnnouncement(arp) && arp.by.mac === this.#self.mac)
      this.#hearOther(epochIn(frame), standing)
    const reply = arp && this.#claim.hear(arp, now)
    if (reply === undefined) return []
    return [isAnnouncement(readArp(reply)) ? this.#announcement : reply]
  }

  #hearOther(epoch: FencingEpoch | undefined, standing: Standing): void {
    if (this.#epoch === undefined) return
    if (epoch === undefined) {
      // A holder of an older release speaks only while its lease is in time, and so is the newer
      // one. It would not answer a last announcement.
      if (standing === 'timely') return
      this.#isDeposed = true
      this.#hasSpoken = false
    } else if (epoch > this.#epoch) this.#isDeposed = true
    else if (epoch < this.#epoch) this.#repeatsMs = [0, ...REPEATS_MS]
  }

  get #announceAt(): MonotonicMs {
    if (this.state.is !== 'held') return Infinity
    const lateMs = this.#standing === 'late' ? LATE_ANNOUNCEMENT_MS : Infinity
    const pauseMs = Math.min(this.#repeatsMs[0] ?? Infinity, lateMs)
    return pauseMs === Infinity ? Infinity : this.#announcedAt + pauseMs
  }

  #announce(now: MonotonicMs): Uint8Array {
    this.#announcedAt = now
    this.#hasSpoken = false
    return this.#announcement
  }
}
