/**
 * Multiplexes connections to any guest port over one passt port. passt opens its ports only at
 * start, and a restart ends all connections. So one port is forwarded to {@link SWITCHED_PORT}, and
 * the client's source port selects the real guest port.
 */
import { isOpening } from './firewall.ts'
import { addressOf, readPacket, TCP, withEnd } from './packet.ts'

/** A port number that IANA has not assigned. */
export const SWITCHED_PORT = 4

export class Switchboard {
  readonly #gateway: number
  /**
   * The guest port for each client port. Entries stay, because a connection outlasts its socket.
   */
  readonly #lines = new Map<number, number>()
  readonly #awaited = new Set<number>()

  /** @param gateway - the address that this machine's programs have from the guest's view */
  constructor(gateway: string) {
    this.#gateway = addressOf(gateway)
  }

  /**
   * Routes connections from port `own` to port `guest`.
   * @returns a function that stops routing new connections from that port
   */
  connect({ own, guest }: { readonly own: number; readonly guest: number }): () => void {
    this.#lines.set(own, guest)
    this.#awaited.add(own)
    return () => void this.#awaited.delete(own)
  }

  /** Rewrites a frame from passt in place. */
  toGuest(frame: Uint8Array): void {
    const packet = this.#lines.size > 0 ? readPacket(frame) : undefined
    if (packet?.protocol !== TCP || packet.from.address !== this.#gateway) return
    const { from, to } = packet
    // Another program uses this port now.
    if (isOpening(packet) && !this.#awaited.has(from.port)) this.#lines.delete(from.port)
    const port = to.port === SWITCHED_PORT ? this.#lines.get(from.port) : undefined
    if (port !== undefined) frame.set(withEnd(packet, 'to', { ...to, port }))
  }

  /** Returns a frame from the guest with the source port that passt expects. */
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
