import type { BulkPriority } from '@mycelium/interface'
import { type Cursor, IncomingLane } from './incoming-lane.ts'
import { type FrameOf, OutgoingLane } from './outgoing-lane.ts'
import { CONTROL_SHARE } from './session-constants.ts'
import type {
  DataPiece,
  Fragment,
  MessageCounts,
  OutgoingMessage,
  SessionLimits,
  SessionState,
} from './session-types.ts'
import { SessionViolation } from './session-violation.ts'

const PRIORITIES: readonly BulkPriority[] = ['control', 'bulk']

/** Returns the buffer bytes that one class may fill. Control has a reserve that bulk cannot use. */
export function windowBytes(priority: BulkPriority, bufferBytesMax: number): number {
  const control = Math.floor(bufferBytesMax / CONTROL_SHARE)
  return priority === 'control' ? control : bufferBytesMax - control
}

export interface LaneCounts {
  readonly acceptedBytes: number
  readonly acknowledgedBytes: number
  readonly receivedBytes: number
  readonly resentBytes: number
}

export interface SessionLanesInit extends SessionLimits {
  readonly fragmentBytes: number
  readonly allocate: (bytes: number) => Uint8Array
}

/** The four message lanes of a session: two classes in two directions. Control has priority. */
export class SessionLanes<Message extends OutgoingMessage> {
  readonly #outgoing: Readonly<Record<BulkPriority, OutgoingLane<Message>>>
  readonly #incoming: Readonly<Record<BulkPriority, IncomingLane>>

  constructor(init: SessionLanesInit) {
    const window = (priority: BulkPriority): number => windowBytes(priority, init.bufferBytesMax)
    const out = (priority: BulkPriority): OutgoingLane<Message> =>
      new OutgoingLane({ ...init, priority, windowBytes: window(priority) })
    const into = (priority: BulkPriority): IncomingLane =>
      new IncomingLane({ ...init, windowBytes: window(priority) })
    this.#outgoing = { control: out('control'), bulk: out('bulk') }
    this.#incoming = { control: into('control'), bulk: into('bulk') }
  }

  get waitingCount(): number {
    return this.#outgoing.control.waitingCount + this.#outgoing.bulk.waitingCount
  }

  /** The bulk bytes that were accepted but not yet handed to a link. */
  get unsentBytes(): number {
    return this.#outgoing.bulk.unsentBytes
  }

  get progress(): Readonly<Record<BulkPriority, { accepted: number; acknowledged: number }>> {
    const of = (priority: BulkPriority): { accepted: number; acknowledged: number } => {
      const { accepted, acknowledged } = this.#outgoing[priority]
      return { accepted, acknowledged }
    }
    return { control: of('control'), bulk: of('bulk') }
  }

  get counts(): LaneCounts {
    const { control, bulk } = this.#outgoing
    return {
      acceptedBytes: control.acceptedBytes + bulk.acceptedBytes,
      acknowledgedBytes: control.acknowledgedBytes + bulk.acknowledgedBytes,
      receivedBytes: this.#incoming.control.deliveredBytes + this.#incoming.bulk.deliveredBytes,
      resentBytes: control.resentBytes + bulk.resentBytes,
    }
  }

  /** True if the peer has acknowledged every accepted message. */
  get allAcknowledged(): boolean {
    return PRIORITIES.every((priority) => {
      const { accepted, acknowledged } = this.#outgoing[priority]
      return accepted === acknowledged
    })
  }

  /** What this end has received. */
  get received(): Omit<SessionState, 'ended'> {
    return { control: this.#incoming.control.state, bulk: this.#incoming.bulk.state }
  }

  /** Returns true if the peer may wait for a report before it sends more of this class. */
  mayBlockPeer(priority: BulkPriority): boolean {
    return this.#incoming[priority].mayBlockPeer
  }

  /** Records that the peer is sent {@link received}. */
  reported(): void {
    this.#incoming.control.reported()
    this.#incoming.bulk.reported()
  }

  /** Lowers the limits to the negotiated ones. Call it only before the first message. */
  narrow(limits: SessionLimits): void {
    for (const priority of PRIORITIES) {
      const window = windowBytes(priority, limits.bufferBytesMax)
      this.#outgoing[priority].narrow(window)
      this.#incoming[priority].narrow(window, limits)
    }
  }

  push(message: Message): void {
    this.#outgoing[message.priority].push(message)
  }

  withdraw(message: Message): boolean {
    return this.#outgoing[message.priority].withdraw(message)
  }

  /** Takes waiting messages, oldest first per class, as long as there is room. */
  accept(): Message[] {
    const accepted: Message[] = []
    for (const priority of PRIORITIES) {
      const lane = this.#outgoing[priority]
      for (let next = lane.accept(); next !== undefined; next = lane.accept()) accepted.push(next)
    }
    return accepted
  }

  /**
   * @returns the released messages
   * @throws {SessionViolation} the acknowledgment is impossible
   */
  acknowledge(state: SessionState): Message[] {
    const { control, bulk } = this.#outgoing
    return [...control.acknowledge(state.control), ...bulk.acknowledge(state.bulk)]
  }

  /** Returns the next fragment to send, the same one until it is {@link taken}. */
  next(): Fragment | undefined {
    return this.#outgoing.control.next() ?? this.#outgoing.bulk.next()
  }

  /** Records that the fragment from `next` was handed to a link. */
  taken(fragment: Fragment): void {
    this.#outgoing[fragment.priority].taken(fragment)
  }

  /** Marks a fragment as acknowledged. */
  arrived(fragment: Fragment): void {
    this.#outgoing[fragment.priority].arrived(fragment)
  }

  /** Queues a fragment for retransmission, unless it is acknowledged. */
  lost(fragment: Fragment): void {
    this.#outgoing[fragment.priority].lost(fragment)
  }

  /** Returns true if the fragment is unacknowledged. */
  isOpen(fragment: Fragment): boolean {
    return this.#outgoing[fragment.priority].isOpen(fragment)
  }

  /**
   * Queues a fragment on a slow link for one retransmission.
   * @returns false if none is needed
   */
  rescue(fragment: Fragment): boolean {
    return this.#outgoing[fragment.priority].rescue(fragment)
  }

  /** Returns the frame for a fragment, without copying its bytes. */
  frame(fragment: Fragment): FrameOf<Message> {
    return this.#outgoing[fragment.priority].frame(fragment)
  }

  /**
   * Takes the next piece from a link, which was at `cursor`.
   *
   * @returns the new cursor, or `undefined` if the fragment is complete
   * @throws {SessionViolation} the piece is out of place
   */
  piece(piece: DataPiece, cursor: Cursor | undefined): Cursor | undefined {
    if (cursor !== undefined && cursor.piece.priority !== piece.priority) {
      throw new SessionViolation('goes over to the other class within a fragment')
    }
    return this.#incoming[piece.priority].piece(piece, cursor)
  }

  /** Returns the next message of the class in sequence, if it is complete. */
  take(priority: BulkPriority): Uint8Array | undefined {
    return this.#incoming[priority].take()
  }

  /** Messages of the peer that were delivered so far. */
  get delivered(): MessageCounts {
    const { control, bulk } = this.received
    return { control: control.delivered, bulk: bulk.delivered }
  }

  /** Messages accepted so far. */
  get accepted(): MessageCounts {
    return { control: this.#outgoing.control.accepted, bulk: this.#outgoing.bulk.accepted }
  }

  consumed(priority: BulkPriority, bytes: number): void {
    this.#incoming[priority].consumed(bytes)
  }

  takeWaiting(): Message[] {
    return PRIORITIES.flatMap((priority) => this.#outgoing[priority].takeWaiting())
  }

  takeAccepted(): Message[] {
    return PRIORITIES.flatMap((priority) => this.#outgoing[priority].takeAccepted())
  }
}
