/**
 * passt opens its ports when it starts, and to start it again ends all connections. So one of them
 * leads to {@link SWITCHED_PORT}, and the port that a client comes from tells which it means.
 */
import { isOpening } from './firewall.ts'
import { addressOf, readPacket, TCP, withEnd } from './packet.ts'

/** Unassigned. */
export const SWITCHED_PORT = 4

export class Switchboard {
  readonly #gateway: number
  /** Ports of the guest by those of clients; they stay, since a connection outlasts its socket. */
  readonly #lines = new Map<number, number>()
  readonly #awaited = new Set<number>()

  /** @param gateway - the address under which the guest sees programs of this machine */
  constructor(gateway: string) {
    this.#gateway = addressOf(gateway)
  }

  /** @returns after it nobody can open a connection from that port */
  connect({ own, guest }: { readonly own: number; readonly guest: number }): () => void {
    this.#lines.set(own, guest)
    this.#awaited.add(own)
    return () => void this.#awaited.delete(own)
  }

  /** Changes a frame of passt in place. */
  toGuest(frame: Uint8Array): void {
    const packet = this.#lines.size > 0 ? readPacket(frame) : undefined
    if (packet?.protocol !== TCP || packet.from.address !== this.#gateway) return
    const { from, to } = packet
    // Another program has the port now.
    if (isOpening(packet) && !this.#awaited.has(from.port)) this.#lines.delete(from.port)
    const port = to.port === SWITCHED_PORT ? this.#lines.get(from.port) : undefined
    if (port !== undefined) frame.set(withEnd(packet, 'to', { ...to, port }))
  }

  /** The frame of the guest as passt expects it. */
  fromGuest(frame: Uint8Array): Uint8Array {
    const packet = readPacket(frame)
    if (packet?.protocol !== TCP || packet.to.address !== this.#gateway) return frame
    const { from, to } = packet
    if (this.#lines.get(to.port) !== from.port) return frame
    return withEnd(packet, 'from', { ...from, port: SWITCHED_PORT })
  }

  get isUsed(): boolean {
    return this.#lines.size > 0
  }
}
