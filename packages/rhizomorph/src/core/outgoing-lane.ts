import type { BulkPriority } from '@mycelium/interface'
import { MESSAGES_AHEAD_MAX } from './session-constants.ts'
import type { DataFrame, Fragment, OutgoingMessage, ReceivedState } from './session-types.ts'
import { SessionViolation } from './session-violation.ts'

const ACKNOWLEDGED = 1
const WAITS_AGAIN = 2
const RESCUED = 4

/** A message whose transmission has started. */
interface Begun<Message> {
  readonly message: Message
  /** The state flags of each fragment. */
  readonly flags: Uint8Array
}

/** A fragment with its bytes, and the message that they belong to. */
export interface FrameOf<Message> {
  readonly frame: DataFrame
  readonly message: Message
}

export interface OutgoingLaneInit {
  readonly priority: BulkPriority
  readonly windowBytes: number
  readonly fragmentBytes: number
}

/**
 * The outgoing messages of one class. Each waits for buffer space, is accepted, is sent in
 * fragments and is acknowledged. A fragment is retransmitted if its link is lost or stalls.
 */
export class OutgoingLane<Message extends OutgoingMessage> {
  readonly #priority: BulkPriority
  readonly #fragmentBytes: number
  #windowBytes: number
  readonly #waiting: Message[] = []
  /** The accepted messages that have not started, oldest first. */
  readonly #accepted: Message[] = []
  /** The started but unacknowledged messages, by sequence number. */
  readonly #begun = new Map<number, Begun<Message>>()
  #unacknowledgedBytes = 0
  /** The sequence number of the first unacknowledged message. */
  #acknowledged = 0
  #acknowledgedBytes = 0
  /** The sequence number of the next message to begin. */
  #nextSequence = 0
  /** The offset of the next unsent byte in the most recently started message. */
  #nextOffset = 0
  /** Bytes of all messages that have begun, acknowledged ones included. */
  #begunBytes = 0
  #peerConsumedBytes = 0
  /** The fragments to retransmit, in message order. */
  readonly #again: Fragment[] = []
  #resentBytes = 0

  constructor({ priority, windowBytes, fragmentBytes }: OutgoingLaneInit) {
    this.#priority = priority
    this.#windowBytes = windowBytes
    this.#fragmentBytes = fragmentBytes
  }

  get waitingCount(): number {
    return this.#waiting.length
  }

  /** Messages acknowledged so far. */
  get acknowledged(): number {
    return this.#acknowledged
  }

  /** Messages accepted so far. */
  get accepted(): number {
    return this.#nextSequence + this.#accepted.length
  }

  get acceptedBytes(): number {
    return this.#acknowledgedBytes + this.#unacknowledgedBytes
  }

  /** The bytes that were accepted but not yet handed to a link. */
  get unsentBytes(): number {
    const last = this.#begun.get(this.#nextSequence - 1)?.message
    const begunLeft = last === undefined ? 0 : last.bytes - this.#nextOffset
    return this.acceptedBytes - this.#begunBytes + begunLeft
  }

  get acknowledgedBytes(): number {
    return this.#acknowledgedBytes
  }

  get resentBytes(): number {
    return this.#resentBytes
  }

  /** Lowers the window to the peer's. Call it only before the first message. */
  narrow(windowBytes: number): void {
    this.#windowBytes = Math.min(this.#windowBytes, windowBytes)
  }

  push(message: Message): void {
    this.#waiting.push(message)
  }

  /** Removes a message that is still waiting, and returns true if it was. */
  withdraw(message: Message): boolean {
    const index = this.#waiting.indexOf(message)
    if (index >= 0) this.#waiting.splice(index, 1)
    return index >= 0
  }

  /** Takes the oldest waiting message into the buffer if there is room. */
  accept(): Message | undefined {
    const message = this.#waiting[0]
    if (message === undefined) return undefined
    if (this.#unacknowledgedBytes + message.bytes > this.#windowBytes) return undefined
    this.#waiting.shift()
    this.#accepted.push(message)
    this.#unacknowledgedBytes += message.bytes
    return message
  }

  /**
   * Applies the peer's acknowledgment. A stale one, delayed on another link, changes nothing.
   *
   * @returns the messages that need no more transmission
   * @throws {SessionViolation} it acknowledges more than was sent
   */
  acknowledge(state: ReceivedState): Message[] {
    const sent = this.#nextSequence - (this.#isHandedOut ? 0 : 1)
    if (state.delivered > sent) {
      throw new SessionViolation(`acknowledges ${state.delivered} of ${sent} messages`)
    }
    const released: Message[] = []
    for (; this.#acknowledged < state.delivered; this.#acknowledged++) {
      const begun = this.#begun.get(this.#acknowledged)
      if (begun === undefined) throw new Error(`message ${this.#acknowledged} never began`)
      this.#begun.delete(this.#acknowledged)
      this.#unacknowledgedBytes -= begun.message.bytes
      this.#acknowledgedBytes += begun.message.bytes
      released.push(begun.message)
    }
    if (state.consumedBytes > this.#acknowledgedBytes) {
      throw new SessionViolation('gives credit for what it has not received')
    }
    this.#peerConsumedBytes = Math.max(this.#peerConsumedBytes, state.consumedBytes)
    return released
  }

  /** Marks a fragment as acknowledged. */
  arrived(fragment: Fragment): void {
    const flags = this.#begun.get(fragment.sequence)?.flags
    if (flags !== undefined) set(flags, this.#indexOf(fragment), ACKNOWLEDGED)
  }

  /** Returns true if the fragment is unacknowledged. */
  isOpen({ sequence, offset }: Fragment): boolean {
    const flags = this.#begun.get(sequence)?.flags
    return flags !== undefined && !has(flags, this.#indexOf({ offset }), ACKNOWLEDGED)
  }

  /**
   * Queues a fragment for retransmission after its link was lost or stalled. It may then be rescued
   * again.
   */
  lost(fragment: Fragment): void {
    const flags = this.#begun.get(fragment.sequence)?.flags
    const index = this.#indexOf(fragment)
    if (flags === undefined || has(flags, index, ACKNOWLEDGED | WAITS_AGAIN)) return
    clear(flags, index, RESCUED)
    set(flags, index, WAITS_AGAIN)
    const at = this.#again.findIndex((other) => isBefore(fragment, other))
    this.#again.splice(at < 0 ? this.#again.length : at, 0, fragment)
  }

  /**
   * Queues a fragment for retransmission because its link is slow. This happens only once, unless
   * the fragment is then lost with a link.
   *
   * @returns false if it was already rescued, queued or acknowledged
   */
  rescue(fragment: Fragment): boolean {
    const flags = this.#begun.get(fragment.sequence)?.flags
    const index = this.#indexOf(fragment)
    if (flags === undefined || has(flags, index, ACKNOWLEDGED | WAITS_AGAIN | RESCUED)) return false
    this.lost(fragment)
    set(flags, index, RESCUED)
    return true
  }

  /**
   * Returns the next fragment to send, the same one until it is {@link taken}. A message starts
   * only when there is credit for all of it.
   */
  next(): Fragment | undefined {
    for (let again = this.#again[0]; again !== undefined; again = this.#again[0]) {
      if (this.isOpen(again)) return again
      this.#forgetAgain()
    }
    return this.#isHandedOut && !this.#begin() ? undefined : this.#upcoming()
  }

  /** Records that the fragment from {@link next} was handed to a link. */
  taken(fragment: Fragment): void {
    if (this.#again[0] !== fragment) {
      this.#nextOffset += fragment.size
      return
    }
    this.#forgetAgain()
    this.#resentBytes += fragment.size
  }

  #forgetAgain(): void {
    const again = this.#again.shift()
    const flags = again && this.#begun.get(again.sequence)?.flags
    if (again !== undefined && flags !== undefined) clear(flags, this.#indexOf(again), WAITS_AGAIN)
  }

  /** True if no message is partly sent. */
  get #isHandedOut(): boolean {
    const last = this.#begun.get(this.#nextSequence - 1)?.message
    return last === undefined || this.#nextOffset === last.bytes
  }

  #begin(): boolean {
    const message = this.#accepted[0]
    if (message === undefined) return false
    const usedBytes = this.#begunBytes - this.#peerConsumedBytes
    if (usedBytes + message.bytes > this.#windowBytes) return false
    if (this.#nextSequence - this.#acknowledged >= MESSAGES_AHEAD_MAX) return false
    this.#accepted.shift()
    const flags = new Uint8Array(Math.ceil(message.bytes / this.#fragmentBytes))
    this.#begun.set(this.#nextSequence++, { message, flags })
    this.#begunBytes += message.bytes
    this.#nextOffset = 0
    return true
  }

  #upcoming(): Fragment | undefined {
    const sequence = this.#nextSequence - 1
    const message = this.#begun.get(sequence)?.message
    if (message === undefined) return undefined
    const offset = this.#nextOffset
    const size = Math.min(this.#fragmentBytes, message.bytes - offset)
    return { priority: this.#priority, sequence, offset, size }
  }

  /** Returns the frame for a fragment, without copying its bytes. */
  frame({ priority, sequence, offset, size }: Fragment): FrameOf<Message> {
    const message = this.#begun.get(sequence)?.message
    if (message === undefined) throw new Error(`message ${sequence} is not there any more`)
    const totalBytes = message.bytes
    const parts = slice(message.parts, offset, size)
    return { frame: { type: 'data', priority, sequence, offset, totalBytes, parts }, message }
  }

  /** Removes and returns all waiting messages. */
  takeWaiting(): Message[] {
    return this.#waiting.splice(0)
  }

  /** Removes and returns all accepted, unacknowledged messages. The lane is unusable afterwards. */
  takeAccepted(): Message[] {
    const begun = [...this.#begun.values()].map(({ message }) => message)
    this.#begun.clear()
    return [...begun, ...this.#accepted.splice(0)]
  }

  #indexOf({ offset }: Pick<Fragment, 'offset'>): number {
    return offset / this.#fragmentBytes
  }
}

function set(flags: Uint8Array, index: number, bits: number): void {
  flags[index] = (flags[index] ?? 0) | bits
}

function clear(flags: Uint8Array, index: number, bits: number): void {
  flags[index] = (flags[index] ?? 0) & ~bits
}

function has(flags: Uint8Array, index: number, bits: number): boolean {
  return ((flags[index] ?? 0) & bits) !== 0
}

function isBefore(one: Fragment, other: Fragment): boolean {
  return one.sequence === other.sequence ? one.offset < other.offset : one.sequence < other.sequence
}

function slice(parts: readonly Uint8Array[], offset: number, size: number): Uint8Array[] {
  const slices: Uint8Array[] = []
  let skip = offset
  let left = size
  for (const part of parts) {
    if (left === 0) break
    const from = Math.min(skip, part.byteLength)
    skip -= from
    const end = Math.min(part.byteLength, from + left)
    if (end > from) slices.push(part.subarray(from, end))
    left -= end - from
  }
  if (left > 0) throw new Error('a message changed its length while it was sent')
  return slices
}
