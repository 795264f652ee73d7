import { DNS_PORT } from './core/dns-message.ts'
import { parseMac, REMOTE_MAC, SOURCE_AT } from './core/ethernet.ts'
import { isOpening } from './core/firewall.ts'
import { batchOf, framesIn, selectFrames, validFrames } from './core/frame-batch.ts'
import { answerTo } from './core/icmp.ts'
import { addressOf, networkOf, type Packet, readPacket } from './core/packet.ts'
import { TcpConnections, TcpPrompts } from './core/tcp-prompts.ts'
import { TunnelFilter, type TunnelTarget } from './core/tunnel-filter.ts'
import { type NameServiceInit, withNames } from './name-service.ts'
import type { Segment } from './tap.ts'

/** The settings of a tunnel. `ask` and `answerLocally` serve the DNS queries of its clients. */
export interface TunnelInit extends Pick<NameServiceInit, 'ask' | 'answerLocally'> {
  /** The subnet of the clients, such as `10.76.0.0/24`. */
  readonly subnet: string
  /** The IPv4 address at which they ask for names. */
  readonly nameServer: string
  /** Gets length-prefixed frames for clients. It may change them, and sets their MAC addresses. */
  readonly deliver: (frames: Uint8Array) => void
}

/** The gateway's end of a VPN. Guests see the clients' own addresses, and can only answer them. */
export interface Tunnel {
  /** Replaces what clients may reach, which at first is nothing. */
  allow(targets: readonly TunnelTarget[]): void
  /** Takes the frames whose source is in the subnet. The caller has authenticated that address. */
  send(frames: Uint8Array): void
  /** Prompts the clients' TCP connections to send again, after the VPN has moved here. */
  prompt(): void
  /** Frees the subnet. Idempotent. */
  close(): void
}

/** A segment whose guests can be reached through one tunnel. */
export interface TunnelSegment extends Segment {
  /** The subnet of the open tunnel. */
  readonly subnet: string | undefined
  /**
   * Opens a tunnel in place of the former one. Call it on every gateway, so that none forwards the
   * guests' answers elsewhere, or lets a stranger use the address of a client.
   *
   * @throws {RangeError} an address is malformed
   */
  open(init: TunnelInit): Tunnel
}

/**
 * Adds a tunnel to a segment.
 * @param segment - the result takes ownership of it
 * @param mac - this gateway's MAC address on the segment
 */
export function withTunnel(segment: Segment, mac: string): TunnelSegment {
  let tunnel: FilteredTunnel | undefined
  let toGuests: Segment['send'] = () => {}
  const current = () => (tunnel?.isClosed ? undefined : tunnel)
  const pass = (frames: Uint8Array, way: 'fromGuests' | 'fromOutside', next: Segment['send']) => {
    const open = current()
    const rest = open ? open[way](frames) : frames
    if (rest) next(rest)
  }
  const toOutside: Segment['send'] = (frames) => segment.send(frames)
  return {
    get subnet() {
      return current()?.init.subnet
    },
    open: (init) => {
      tunnel?.close()
      return (tunnel = new FilteredTunnel({ mac, toGuests: (frames) => toGuests(frames) }, init))
    },
    send: (frames) => pass(frames, 'fromGuests', toOutside),
    receive: (deliver, lost) => {
      toGuests = deliver
      segment.receive((frames) => pass(frames, 'fromOutside', deliver), lost)
    },
    close: () => {
      tunnel?.close()
      segment.close()
    },
  }
}

/** Returns the frames that `takes` leaves, if there are any. */
function without(frames: Uint8Array, takes: (packet: Packet) => boolean): Uint8Array | undefined {
  const stays = (frame: Uint8Array): boolean => {
    const packet = readPacket(frame)
    return packet === undefined || !takes(packet)
  }
  const batch = validFrames(frames)
  return batch && selectFrames(batch, stays)?.bytes
}

class FilteredTunnel implements Tunnel {
  readonly init: TunnelInit
  readonly #toGuests: Segment['send']
  readonly #mac: Uint8Array
  readonly #isClient: (address: number) => boolean
  readonly #nameServer: number
  readonly #names: Segment
  readonly #filter = new TunnelFilter()
  readonly #connections = new TcpConnections()
  isClosed = false

  constructor({ mac, toGuests }: { mac: string; toGuests: Segment['send'] }, init: TunnelInit) {
    this.init = init
    this.#toGuests = toGuests
    this.#mac = parseMac(mac)
    this.#isClient = networkOf(init.subnet)
    this.#nameServer = addressOf(init.nameServer)
    // The name server has no other service, so the segment behind it leads nowhere.
    const drop = (): void => {}
    const nowhere = { send: drop, receive: drop, close: drop, standInFor: drop, announce: drop }
    this.#names = withNames(nowhere, { ...init, mac, address: init.nameServer })
    this.#names.receive(init.deliver, drop)
  }

  allow(targets: readonly TunnelTarget[]): void {
    this.#filter.allow(targets)
  }

  send(frames: Uint8Array): void {
    const passing: Uint8Array[] = []
    for (const frame of this.isClosed ? [] : framesIn(frames)) {
      const packet = readPacket(frame)
      if (packet === undefined || !this.#isClient(packet.from.address)) continue
      const guest = this.#filter.fromClient(packet)
      frame.set(guest ?? this.#mac)
      frame.set(REMOTE_MAC, SOURCE_AT)
      if (guest) passing.push(frame)
      else this.#answer(packet)
    }
    if (passing.length > 0) this.#toGuests(batchOf(passing))
  }

  prompt(): void {
    const fromGuest = (packet: Packet) => {
      const { from, to, frame } = packet
      return this.#filter.isAnswer(packet) ? [{ from: from.address, to: to.address, frame }] : []
    }
    // The rounds need no pauses, because a tunnel has no ARP.
    const prompts = new TcpPrompts({ connections: this.#connections, nat: { fromGuest } }, 0, 0)
    while (prompts.nextDeadline() < Infinity)
      this.#toClients(prompts.tick(prompts.nextDeadline()).map(({ frame }) => frame))
  }

  close(): void {
    this.isClosed = true
  }

  /** Takes the frames for the subnet, and returns the others. */
  fromGuests(frames: Uint8Array): Uint8Array | undefined {
    const answers: Packet[] = []
    const others = without(frames, (packet) => {
      if (!this.#isClient(packet.to.address)) return false
      if (this.#filter.isAnswer(packet)) answers.push(packet)
      return true
    })
    for (const packet of answers) this.#connections.note(packet)
    this.#toClients(answers.map(({ frame }) => frame))
    return others
  }

  /** Returns the frames that do not claim to come from a client. */
  fromOutside(frames: Uint8Array): Uint8Array | undefined {
    return without(frames, ({ from }) => this.#isClient(from.address))
  }

  /** Answers a DNS query, and refuses a connection so that the client need not time out. */
  #answer(packet: Packet): void {
    if (packet.to.address === this.#nameServer && packet.to.port === DNS_PORT)
      return this.#names.send(batchOf([packet.frame]))
    const refusal = isOpening(packet) && answerTo(packet)
    if (refusal) this.#toClients([refusal])
  }

  #toClients(frames: readonly Uint8Array[]): void {
    if (frames.length > 0) this.init.deliver(batchOf(frames))
  }
}
