import type { Clock, MonotonicMs } from '@mycelium/interface'
import { withClock } from '@mycelium/interface/system'
import { framesIn, validFrames, selectFrames } from './core/frame-batch.ts'
import { addressOf, readPacket } from './core/packet.ts'
import { type PublishedPort, Nat } from './core/nat.ts'
import type { OutgoingRoute } from './core/outgoing-routes.ts'
import { localTest } from './core/splice-routes.ts'
import { TcpConnections } from './core/tcp-prompts.ts'
import type { EdgePath } from './edge-path.ts'
import { LanCards } from './lan-cards.ts'
import { SegmentSplicing, type Splicing } from './splicing.ts'
import {
  CardVirtualIp,
  type VirtualIp,
  type VirtualIpInit,
  type VirtualIpDeps,
} from './virtual-ip.ts'
import type { Segment } from './tap.ts'

/** A segment whose guests are reachable at virtual IPs on this machine's LAN. */
export interface VirtualIpSegment extends Segment {
  /**
   * Replaces the published ports. Call it on every gateway of a guest, even one that holds no
   * virtual IP, so that none forwards the guest's replies untranslated.
   *
   * @param outgoing - the servers that guests reach from their virtual IPs; none by default
   * @throws {RangeError} an address is malformed; then nothing has changed
   */
  publish(ports: readonly PublishedPort[], outgoing?: readonly OutgoingRoute[]): void
  /**
   * Claims a virtual IP as soon as ARP probes find it free, and prompts the clients of its TCP
   * connections to send again. Throws the system's error in the cases that `whyNoVirtualIp`
   * reports.
   */
  open(init: VirtualIpInit): VirtualIp
}

/** A segment with virtual IPs, one of which can lead to many guests by name. */
export interface SplicingSegment extends VirtualIpSegment {
  readonly splicing: Splicing
}

/**
 * Adds virtual IPs to a segment.
 * @param segment - the result takes ownership of it
 * @param deps - `clock` must be the clock of the leases. By `edge`, public clients reach the names.
 * @param init - with `segmentationOffload: false`, each TCP segment is sent as a frame of its own
 */
export function withVirtualIps(
  segment: Segment,
  deps: { readonly clock?: Clock; readonly edge?: EdgePath } = {},
  { segmentationOffload = true }: { readonly segmentationOffload?: boolean | undefined } = {},
): SplicingSegment {
  return new NatSegment(segment, withClock(deps), segmentationOffload)
}

/** Returns the cards of a result of {@link withVirtualIps}, and new ones for any other segment. */
export function cardsOf(segment: Pick<VirtualIpSegment, 'open'>): LanCards {
  return segment instanceof NatSegment ? segment.cards : new LanCards()
}

/** Translates between the guests' addresses and their virtual IPs, and passes other frames on. */
class NatSegment implements SplicingSegment {
  readonly splicing: SegmentSplicing
  readonly cards = new LanCards()
  readonly #segment: Segment
  readonly #clock: Clock
  readonly #edge: EdgePath | undefined
  readonly #mayJoinSegments: boolean
  readonly #nat = new Nat()
  readonly #connections = new TcpConnections()
  readonly #virtualIps = new Map<number, CardVirtualIp>()
  /** The virtual IPs that collect their frames until the present `send` ends. */
  #corked: Set<CardVirtualIp> | undefined
  #deliver: (frames: Uint8Array) => void = () => {}

  constructor(
    segment: Segment,
    { clock, edge }: { readonly clock: Clock; readonly edge?: EdgePath },
    mayJoinSegments: boolean,
  ) {
    this.#edge = edge
    this.#mayJoinSegments = mayJoinSegments
    this.#segment = segment
    this.#clock = clock
    this.splicing = new SegmentSplicing({
      clock,
      virtualIpAt: (address) => this.#senderAt(address),
      deliver: (frames) => this.#deliver(frames),
    })
  }

  publish(ports: readonly PublishedPort[], outgoing?: readonly OutgoingRoute[]): void {
    this.#nat.publish(ports, outgoing)
  }

  open(init: VirtualIpInit): VirtualIp {
    const address = addressOf(init.address)
    this.#virtualIps.get(address)?.close()
    for (const [other, { isClosed }] of this.#virtualIps)
      if (isClosed) this.#virtualIps.delete(other)
    const deliver = (frames: Uint8Array): void => this.#deliver(frames)
    const link = { mtu: init.link.mtu ?? Infinity, isLocal: localTest(init.link.address) }
    const deps: VirtualIpDeps = {
      clock: this.#clock,
      cards: this.cards,
      nat: {
        fromLan: (packet) => this.#nat.fromLan(packet),
        fromGuest: (packet, isHeld) =>
          this.splicing.translate(packet, isHeld) ?? this.#nat.fromGuest(packet, isHeld),
      },
      splice: (packet, now) => this.splicing.fromLan(packet, link, now),
      ...(this.#edge && {
        edge: {
          path: this.#edge,
          ports: () => this.splicing.portsAt(address),
          receive: (packets, mtu) => this.splicing.fromEdge(packets, mtu),
        },
      }),
      connections: this.#connections,
      deliver,
    }
    const virtualIp = new CardVirtualIp(deps, init)
    this.#virtualIps.set(address, virtualIp)
    return virtualIp
  }

  send(frames: Uint8Array): void {
    if (this.#nat.isEmpty && this.splicing.isEmpty) return this.#segment.send(frames)
    const now = this.#clock.now()
    const batch = validFrames(frames)
    const corked = (this.#corked ??= new Set())
    try {
      const others = batch && selectFrames(batch, (frame) => !this.#takes(frame, now))
      if (others) this.#segment.send(others.bytes)
    } finally {
      this.#corked = undefined
      for (const virtualIp of corked) virtualIp.uncork()
    }
  }

  receive(deliver: (frames: Uint8Array) => void, lost: (error: Error) => void): void {
    this.#deliver = deliver
    this.#segment.receive((frames) => {
      for (const frame of this.#nat.isEmpty ? [] : framesIn(frames)) {
        const packet = readPacket(frame)
        if (packet) this.#nat.fromSegment(packet)
      }
      deliver(frames)
    }, lost)
  }

  close(): void {
    this.splicing.route(undefined)
    for (const virtualIp of this.#virtualIps.values()) virtualIp.close()
    this.#segment.close()
  }

  #senderAt(address: number): CardVirtualIp | undefined {
    const virtualIp = this.#virtualIps.get(address)
    if (virtualIp && this.#mayJoinSegments && this.#corked?.add(virtualIp)) virtualIp.cork()
    return virtualIp
  }

  /** Handles a guest's frame if it belongs to a virtual IP. Returns false for any other frame. */
  #takes(sent: Uint8Array, now: MonotonicMs): boolean {
    const packet = readPacket(sent)
    const isHeld = (address: number): boolean => this.#virtualIps.get(address)?.isHeld === true
    const outgoing =
      packet && (this.splicing.fromGuest(packet, now) ? [] : this.#nat.fromGuest(packet, isHeld))
    if (packet === undefined || outgoing === undefined) return false
    this.#connections.note(packet)
    for (const { from, to, frame } of outgoing) this.#senderAt(from)?.send(to, frame)
    return true
  }
}
