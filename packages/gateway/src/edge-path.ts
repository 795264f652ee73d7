import type { Clock, FencingEpoch, MonotonicMs } from '@mycelium/interface'
import { withClock } from '@mycelium/interface/system'
import { ClientPaths } from './core/client-paths.ts'
import { ConnectionLimit, inboundFlowOf, outboundFlowOf } from './core/edge-filter.ts'
import { undelivered, undeliveredFor } from './core/icmp.ts'
import { addressOf, ICMP, type Packet, readPacket, withEnd } from './core/packet.ts'

/** A gateway allows more than the edge, because the tunnel bunches what the edge has let pass. */
const LIMIT_FACTOR = 2
/** The longest frame that an edge may send, which is that of standard Ethernet. */
const FRAME_BYTES_MAX = 1_514

/** Says that a gateway serves a port of the edge. Among several, the highest epoch counts. */
export interface EdgeClaim {
  readonly port: number
  readonly epoch: FencingEpoch
}

/** A gateway's connection to the edge. */
export interface EdgeUplink {
  /** The edge's IPv4 address on its own interface, and the MTU there. */
  readonly address: string
  readonly mtu: number
  /** Sends Ethernet frames, and drops those for which there is no room. */
  send(frames: readonly Uint8Array[]): void
  /** Replaces this gateway's claims. */
  claim(claims: readonly EdgeClaim[]): void
}

/** A virtual IP, as far as the edge concerns it. */
export interface EdgeUser {
  readonly address: number
  readonly epoch: FencingEpoch
  readonly isLocal: (address: number) => boolean
  isHeld(): boolean
  /** Returns those of the edge's ports that lead to this address now. */
  ports(): readonly number[]
  /** Takes packets of public clients, which are addressed to the virtual IP. */
  receive(packets: readonly Packet[], mtu: number): void
}

/** What a virtual IP asks of the path. */
export interface EdgePort {
  /** Notes a packet that has come over the LAN. */
  fromLan(packet: Packet, now: MonotonicMs): void
  /** Returns true if an outbound frame is for a client behind the edge, and so not for the LAN. */
  takes(frame: Uint8Array): boolean
  /** Call it when the result of `isHeld` may have changed. */
  changed(): void
  close(): void
}

interface Attached {
  readonly user: EdgeUser
  readonly paths: ClientPaths
  /** Whether the last first fragment was for the edge. Its later ones follow at once. */
  hasTakenFragment: boolean
}

/**
 * Connects a gateway's virtual IPs to an edge, a machine with a public address. It trusts the edge
 * with nothing: only packets with public sources pass, to the ports of names and of the VPN.
 */
export class EdgePath {
  readonly #clock: Clock
  readonly #all = new Set<Attached>()
  readonly #limit = new ConnectionLimit(LIMIT_FACTOR)
  #uplink: { readonly to: EdgeUplink; readonly address: number; claimed: string } | undefined
  #outbox: Uint8Array[] = []
  /** True while the network has an edge. Replies then never leave by the LAN for lack of it. */
  isEnabled = false

  constructor(deps: { readonly clock?: Clock } = {}) {
    this.#clock = withClock(deps).clock
  }

  /**
   * Replaces the connection to the edge.
   * @throws {RangeError} its address is malformed
   */
  connect(to: EdgeUplink | undefined): void {
    this.#uplink = to && { to, address: addressOf(to.address), claimed: '' }
    this.#outbox = []
    this.claim()
  }

  /** Tells the edge which ports are served here, if that has changed. */
  claim(): void {
    const uplink = this.#uplink
    if (uplink === undefined) return
    const claims = [...this.#all].flatMap(({ user }) =>
      user.ports().flatMap((port) => (user.isHeld() ? { port, epoch: user.epoch } : [])),
    )
    const text = claims.map(({ port, epoch }) => `${port} ${epoch}`).join()
    if (text !== uplink.claimed) uplink.to.claim(claims)
    uplink.claimed = text
  }

  /** Takes Ethernet frames from the edge. */
  receive(frames: Iterable<Uint8Array>): void {
    const { mtu } = this.#uplink?.to ?? {}
    if (mtu === undefined) return
    const packets = [...frames].flatMap((frame) =>
      frame.length <= FRAME_BYTES_MAX ? (readPacket(frame) ?? []) : [],
    )
    for (const one of this.#all) {
      const ports = one.user.ports()
      if (ports.length === 0 || !one.user.isHeld()) continue
      const admitted = packets.flatMap((packet) => this.#admit(one, ports, packet) ?? [])
      if (admitted.length > 0) one.user.receive(admitted, mtu)
    }
  }

  attach(user: EdgeUser): EdgePort {
    const one = { user, paths: new ClientPaths(user.isLocal), hasTakenFragment: false }
    const isInUse = (): boolean => this.isEnabled && user.ports().length > 0
    this.#all.add(one)
    return {
      fromLan: (packet, now) => (isInUse() ? one.paths.fromLan(packet, now) : undefined),
      takes: (frame) => isInUse() && this.#takes(one, frame),
      changed: () => (isInUse() ? this.claim() : undefined),
      close: () => {
        this.#all.delete(one)
        this.claim()
      },
    }
  }

  /** Returns the packet with the virtual IP as its destination, if it may pass. */
  #admit({ user, paths }: Attached, ports: readonly number[], packet: Packet): Packet | undefined {
    const [flow, now] = [inboundFlowOf(packet), this.#clock.now()]
    if (flow === undefined || !ports.includes(flow.port)) return undefined
    if (!paths.mayComeFromEdge(packet, flow.client, now) || !this.#limit.allows(packet, now))
      return undefined
    const end = { address: user.address, port: flow.port }
    const isError = packet.protocol === ICMP
    return readPacket(isError ? undeliveredFor(packet, end) : withEnd(packet, 'to', end))
  }

  #takes(one: Attached, frame: Uint8Array): boolean {
    const packet = readPacket(frame)
    if (packet === undefined) return false
    const { user, paths } = one
    if (packet.protocol === ICMP) {
      // The edge sends no errors, and over the LAN they would tell a client the home's address.
      const about = undelivered(packet)
      return !!about && user.ports().includes(about.to.port) && paths.isBehindEdge(about.from)
    }
    const flow = outboundFlowOf(packet)
    const isTaken =
      packet.part === 'later'
        ? one.hasTakenFragment
        : !!flow && user.ports().includes(flow.port) && paths.isBehindEdge(flow.client)
    if (packet.part === 'first') one.hasTakenFragment = isTaken
    if (isTaken && user.isHeld()) this.#send(packet)
    return isTaken
  }

  #send(packet: Packet): void {
    if (this.#uplink === undefined) return
    const frame = withEnd(packet, 'from', { ...packet.from, address: this.#uplink.address })
    if (this.#outbox.push(frame) > 1) return
    queueMicrotask(() => {
      this.claim() // the answers must find their way here
      this.#uplink?.to.send(this.#outbox.splice(0))
    })
  }
}
