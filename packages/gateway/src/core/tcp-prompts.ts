/**
 * Makes TCP connections go on as soon as their virtual IP has a new holder.
 *
 * Whatever was sent through a dead holder is lost, and both ends double their pause after each
 * retransmission. Every gateway has the guest's last segment. So the new holder repeats that
 * segment, and sends ICMP "host unreachable" errors about the first byte that the guest lacks. Each
 * error undoes one doubling (RFC 6069). Such errors do not end an established connection (RFC 1122,
 * 4.2.3.9), but Linux lets them end one that is in its handshake.
 */
import type { MonotonicMs } from '@mycelium/interface'
import { viewOf } from '@mycelium/interface/bytes'
import { hostUnreachable } from './icmp.ts'
import type { Nat, Outgoing } from './nat.ts'
import { type Packet, readPacket, seal, TCP, TCP_FLAGS_AT } from './packet.ts'
import { Recent } from './recent.ts'
import { ACK, ACK_AT, FIN, HEADER_WORDS_AT, RESET, segmentFrame, SYN } from './tcp-segment.ts'

/** How many connections are remembered, each with one frame. At most twice as many take 7 MB. */
export const CONNECTIONS_KEPT = 2_048
/** How many connections are prompted. Those that were active last come first. */
export const PROMPTED_MAX = 512
/** The size of the longest frame that is repeated, which is that of standard Ethernet. */
const REPEATED_BYTES_MAX = 1_514
/**
 * What each connection gets. Five errors undo the backoff of an outage of 13 s. The last segment
 * makes Linux forget them, which would otherwise report one to a program that reads `SO_ERROR`.
 */
const ROUNDS = ['segment', 'error', 'error', 'error', 'error', 'error', 'segment'] as const
/** The pause between rounds. The first one lets ARP find the clients. */
const ROUND_MS = 10

interface Connection {
  /** The guest's last acknowledgement number, if it has sent one since the last SYN. */
  ack: number | undefined
  /** True once that number has moved, which proves that the peer has finished its handshake. */
  isEstablished: boolean
  /** The guest's last segment with that number, preferably one with data. The buffer is reused. */
  buffer: Uint8Array | undefined
  bytes: number
  /** Grows with the time of the last segment. */
  order: number
}

/** Remembers the last segment that guests have sent on each TCP connection with the LAN. */
export class TcpConnections {
  readonly #all = new Recent<string, Connection>(CONNECTIONS_KEPT)
  #count = 0

  /** Records a guest's packet, before it is translated. */
  note({ frame, protocol, part, from, to, bodyAt }: Packet): void {
    if (protocol !== TCP || part !== 'whole') return
    const key = `${from.address} ${from.port} ${to.address} ${to.port}`
    const known = this.#all.get(key)
    const one = known ?? { ack: 0, isEstablished: false, buffer: undefined, bytes: 0, order: 0 }
    this.#all.set(key, one)
    const view = viewOf(frame)
    const flags = view.getUint8(bodyAt + TCP_FLAGS_AT)
    const ack = flags & ACK ? view.getUint32(bodyAt + ACK_AT) : undefined
    const hasMoved = known?.ack !== undefined && ack !== known.ack
    const isOrdinary = (flags & (FIN | SYN | RESET | ACK)) === ACK
    one.isEstablished = isOrdinary && (one.isEstablished || hasMoved)
    one.ack = flags & (FIN | RESET) ? undefined : ack
    one.order = ++this.#count
    const hasData = frame.length > bodyAt + 4 * (view.getUint8(bodyAt + HEADER_WORDS_AT) >> 4)
    if (!one.isEstablished || !(hasMoved || hasData)) return
    one.buffer ??= new Uint8Array(REPEATED_BYTES_MAX)
    one.bytes = frame.length
    if (frame.length <= REPEATED_BYTES_MAX) return one.buffer.set(frame)
    // Of a jumbo frame only the headers are kept, which make an acknowledgement.
    one.bytes = bodyAt + 4 * (view.getUint8(bodyAt + HEADER_WORDS_AT) >> 4)
    one.buffer.set(frame.subarray(0, one.bytes))
    seal(one.buffer.subarray(0, one.bytes))
  }

  /** Returns the established connections, the most recently active first. They keep changing. */
  established(): readonly Readonly<Connection>[] {
    const all = this.#all.values().filter(({ isEstablished }) => isEstablished)
    return all.toSorted((one, other) => other.order - one.order)
  }
}

export interface TcpPromptsDeps {
  readonly connections: TcpConnections
  readonly nat: Pick<Nat, 'fromGuest'>
}

/** The prompts of one virtual IP, from the moment when it begins to serve. */
export class TcpPrompts {
  readonly #nat: TcpPromptsDeps['nat']
  readonly #address: number
  readonly #connections: Readonly<Connection>[] = []
  #round = 0
  #deadline: MonotonicMs

  constructor({ connections, nat }: TcpPromptsDeps, address: number, now: MonotonicMs) {
    this.#nat = nat
    this.#address = address
    for (const one of connections.established()) {
      if (this.#connections.length === PROMPTED_MAX) break
      if (this.#segmentsOf(one).length > 0) this.#connections.push(one)
    }
    this.#deadline = this.#connections.length > 0 ? now : Infinity
  }

  nextDeadline(): MonotonicMs {
    return this.#deadline
  }

  /** Returns the frames that are due. */
  tick(now: MonotonicMs): readonly Outgoing[] {
    if (now < this.#deadline) return []
    const kind = ROUNDS[this.#round++]
    const segments = this.#connections.flatMap((one) => this.#segmentsOf(one))
    this.#deadline = this.#round < ROUNDS.length ? now + ROUND_MS : Infinity
    if (this.#deadline === Infinity) this.#connections.length = 0
    return kind === 'segment' ? segments : segments.flatMap(errorFor)
  }

  /** Returns a connection's last segment as it leaves from this address, once for each port. */
  #segmentsOf({ isEstablished, buffer, bytes }: Readonly<Connection>): readonly Outgoing[] {
    const packet = isEstablished && buffer ? readPacket(buffer.subarray(0, bytes)) : undefined
    return (packet && this.#nat.fromGuest(packet, (from) => from === this.#address)) ?? []
  }
}

/** Returns an error about the peer's segment that would follow what `sent` acknowledges. */
function errorFor(sent: Outgoing): Outgoing[] {
  const packet = readPacket(sent.frame)
  if (packet === undefined) return []
  const sequence = viewOf(packet.frame).getUint32(packet.bodyAt + ACK_AT)
  const lost = readPacket(
    segmentFrame({ from: packet.to, to: packet.from }, { flags: ACK, sequence }),
  )
  return lost ? [{ ...sent, frame: hostUnreachable(lost) }] : []
}
