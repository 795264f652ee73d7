import type { Clock } from '@mycelium/interface'
import { withClock } from '@mycelium/interface/system'
import { framesIn, validFrames, selectFrames } from './core/frame-batch.ts'
import { addressOf, readPacket } from './core/packet.ts'
import { type PublishedPort, Nat } from './core/nat.ts'
import type { OutgoingRoute } from './core/outgoing-routes.ts'
import { TcpConnections } from './core/tcp-prompts.ts'
import { CardVirtualIp, type Door, type DoorInit } from './virtual-ip.ts'
import type { Segment } from './tap.ts'

/** A segment whose guests are reachable at virtual IPs ("doors") on this machine's LAN. */
export interface DoorSegment extends Segment {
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
   * connections to send again. Throws the system's error in the cases that `whyNoDoor` reports.
   */
  open(init: DoorInit): Door
}

/**
 * Adds virtual IPs ("doors") to a segment.
 * @param segment - the result takes ownership of it
 * @param deps - `clock` must be the clock of the leases
 */
export function withDoors(segment: Segment, deps: { readonly clock?: Clock } = {}): DoorSegment {
  return new NatSegment(segment, withClock(deps).clock)
}

class NatSegment implements DoorSegment {
  readonly #segment: Segment
  readonly #clock: Clock
  readonly #nat = new Nat()
  readonly #connections = new TcpConnections()
  readonly #virtualIps = new Map<number, CardVirtualIp>()
  #deliver: (frames: Uint8Array) => void = () => {}

  constructor(segment: Segment, clock: Clock) {
    this.#segment = segment
    this.#clock = clock
  }

  publish(ports: readonly PublishedPort[], outgoing?: readonly OutgoingRoute[]): void {
    this.#nat.publish(ports, outgoing)
  }

  open(init: DoorInit): Door {
    const address = addressOf(init.address)
    this.#virtualIps.get(address)?.close()
    for (const [other, { isClosed }] of this.#virtualIps)
      if (isClosed) this.#virtualIps.delete(other)
    const deliver = (frames: Uint8Array): void => this.#deliver(frames)
    const deps = { clock: this.#clock, nat: this.#nat, connections: this.#connections, deliver }
    const virtualIp = new CardVirtualIp(deps, init)
    this.#virtualIps.set(address, virtualIp)
    return virtualIp
  }

  send(frames: Uint8Array): void {
    if (this.#nat.isEmpty) return this.#segment.send(frames)
    const batch = validFrames(frames)
    const others = batch && selectFrames(batch, (frame) => !this.#takes(frame))
    if (others) this.#segment.send(others.bytes)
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
    for (const virtualIp of this.#virtualIps.values()) virtualIp.close()
    this.#segment.close()
  }

  #takes(sent: Uint8Array): boolean {
    const packet = readPacket(sent)
    const isHeld = (address: number): boolean => this.#virtualIps.get(address)?.isHeld === true
    const outgoing = packet && this.#nat.fromGuest(packet, isHeld)
    if (packet === undefined || outgoing === undefined) return false
    this.#connections.note(packet)
    for (const { from, to, frame } of outgoing) this.#virtualIps.get(from)?.send(to, frame)
    return true
  }
}
