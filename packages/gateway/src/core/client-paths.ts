/**
 * Decides whether a client of a virtual IP is behind the edge (ADR 154). Every client with a public
 * address is, so a new holder needs to know nothing. The exceptions are clients that have come over
 * the LAN, through a router that forwards a port.
 */
import type { MonotonicMs } from '@mycelium/interface'
import { isUnicast } from '@mycelium/interface/ipv4'
import { beginsConnection } from './edge-filter.ts'
import { type End, ICMP, type Packet } from './packet.ts'
import { Recent } from './recent.ts'

const CLIENTS_KEPT = 16_384
/** After this silence on the LAN, the client's port may begin a connection through the edge. */
export const FORWARDED_IDLE_MS = 30_000

const keyOf = ({ address, port }: End): number => address * 0x1_0000 + port

export class ClientPaths {
  readonly #isLocal: (address: number) => boolean
  /** When each public client was last seen on the LAN. */
  readonly #forwarded = new Recent<number, MonotonicMs>(CLIENTS_KEPT)

  /** @param isLocal - returns true for private addresses, and for those of the LAN */
  constructor(isLocal: (address: number) => boolean) {
    this.#isLocal = isLocal
  }

  isPublic(address: number): boolean {
    return isUnicast(address) && !this.#isLocal(address)
  }

  /** Notes a packet that has come over the LAN. */
  fromLan({ protocol, part, from }: Packet, now: MonotonicMs): void {
    if (protocol !== ICMP && part !== 'later' && this.isPublic(from.address))
      this.#forwarded.set(keyOf(from), now)
  }

  /**
   * Returns true if a packet from the edge may pass. Guests trust private addresses, so the edge
   * cannot use one. Neither can it speak for a client that is connected over the LAN.
   */
  mayComeFromEdge(packet: Packet, client: End, now: MonotonicMs): boolean {
    if (!this.isPublic(packet.from.address) || !this.isPublic(client.address)) return false
    const seenAt = this.#forwarded.get(keyOf(client))
    if (seenAt === undefined) return true
    if (!beginsConnection(packet) || now - seenAt < FORWARDED_IDLE_MS) return false
    this.#forwarded.delete(keyOf(client))
    return true
  }

  isBehindEdge(client: End): boolean {
    return this.isPublic(client.address) && this.#forwarded.get(keyOf(client)) === undefined
  }
}
