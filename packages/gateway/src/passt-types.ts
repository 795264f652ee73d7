import type { Clock, Logger } from '@mycelium/interface'
import type { Segment } from './tap.ts'

/** Of this machine, and of the guest that it leads to. */
export interface LeadPort {
  readonly own: number
  readonly guest: number
}

/** A guest that this machine's programs reach by ports of their own machine. */
export interface PasstGuest {
  /** Of its network card, as `52:54:00:12:34:56`. */
  readonly mac: string
  /** IPv4. */
  readonly address: string
  /** IPv4 address of this machine on which the ports are open. */
  readonly reachedAt: string
  readonly ports: readonly LeadPort[]
  /** It gets a {@link PasstLine} too. @default false */
  readonly hasLine?: boolean
}

/** A port of this machine that leads to whichever TCP port of a guest a client has announced. */
export interface PasstLine {
  readonly host: string
  readonly port: number
  /**
   * To be called in the turn in which the client connects from its port `own`.
   *
   * @returns to be called when its socket is closed
   */
  announce(ports: LeadPort): () => void
}

export interface PasstDeps {
  readonly clock: Clock
  /** Hears of ports that cannot be opened, and of programs that end. @default nobody */
  readonly logger?: Logger
}

export interface PasstInit {
  /** IPv4 address of this gateway in the network of the guests, as `10.77.0.1/24`. */
  readonly address: string
  /** Its card there, which no guest has. */
  readonly mac: string
}

/** The way to guests without an interface of this machine, and without root. */
export interface PasstSegment extends Segment {
  /**
   * Leads to these guests from now on, and to no others. Connections to those that stay go on.
   *
   * @throws {RangeError} an address is malformed; then nothing has changed
   */
  setGuests(guests: readonly PasstGuest[]): void
  /** Why a guest cannot be reached now, for people; nothing: it can, or is not led to. */
  problemOf(mac: string): string | undefined
}

/** What `openPasst` gives. */
export interface PasstWay extends PasstSegment {
  /** Nothing: the guest has none, or not yet. */
  lineTo(mac: string): PasstLine | undefined
  /** Whether `send` would give this frame to a passt that works. */
  carries(frame: Uint8Array): boolean
}
