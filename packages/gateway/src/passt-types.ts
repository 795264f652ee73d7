import type { Clock, Logger } from '@mycelium/interface'
import type { Segment } from './tap.ts'

/** A port forwarding from port `own` of this machine to port `guest` of a guest. */
export interface LeadPort {
  readonly own: number
  readonly guest: number
}

/** A guest that local programs reach through forwarded ports. */
export interface PasstGuest {
  /** The MAC address of its network card, such as `52:54:00:12:34:56`. */
  readonly mac: string
  /** Its IPv4 address. */
  readonly address: string
  /** The local IPv4 address on which the forwarded ports listen. */
  readonly reachedAt: string
  readonly ports: readonly LeadPort[]
  /**
   * If true, the guest also gets a {@link PasstLine}.
   * @default false
   */
  readonly hasLine?: boolean
  /**
   * An IPv4 address that leads the guest to this machine's loopback. It is for probes: never give
   * it to a real guest.
   * @default none
   */
  readonly loopbackAt?: string
}

/** A local port that is forwarded to whichever TCP port of the guest a client has announced. */
export interface PasstLine {
  readonly host: string
  readonly port: number
  /**
   * Selects the guest port for a client. Call it in the same event loop turn in which the client
   * connects from its port `own`.
   *
   * @returns a function to call when the client's socket is closed
   */
  announce(ports: LeadPort): () => void
}

export interface PasstDeps {
  readonly clock: Clock
  /**
   * Receives warnings about ports that cannot be opened and passt processes that exit.
   * @default none
   */
  readonly logger?: Logger
}

export interface PasstInit {
  /** This gateway's IPv4 address in the guests' subnet, such as `10.77.0.1/24`. */
  readonly address: string
  /** This gateway's MAC address, which no guest may have. */
  readonly mac: string
}

/** A segment that needs neither a network interface nor root. */
export interface PasstSegment extends Segment {
  /**
   * Replaces the set of guests. Unchanged guests keep their connections.
   *
   * @throws {RangeError} an address is malformed; then nothing has changed
   */
  setGuests(guests: readonly PasstGuest[]): void
  /** Returns why a guest is unreachable, or undefined if it is reachable or unknown. */
  problemOf(mac: string): string | undefined
}

/** The segment that `openPasst` returns. */
export interface PasstWay extends PasstSegment {
  /** Returns the guest's {@link PasstLine}, or undefined if it has none yet. */
  lineTo(mac: string): PasstLine | undefined
  /** Returns true if `send` would pass this frame to a working passt. */
  carries(frame: Uint8Array): boolean
}
