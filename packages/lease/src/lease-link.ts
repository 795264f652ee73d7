import type { LeaseClientFrame, LeaseServerFrame } from './wire.ts'

/**
 * The transport between one lease client and the grantor.
 *
 * While the link is up, frames arrive in order and without duplicates, but any may be lost. A link
 * that detects a possible loss (a closed connection, a new grantor) goes down and up again, and the
 * client then resends all unanswered requests. After an undetected loss, a read times out, a watch
 * stalls, and a request about a lease is retried after a third of its TTL. No behaviour of a link
 * can make a holder use a lease for too long.
 */
export interface LeaseLink {
  readonly isUp: boolean
  /** Starts connecting, and reconnects automatically from then on. Idempotent. */
  want(): void
  /**
   * Sends a frame, or drops it while the link is down. The client resends what it needs when the
   * link is up.
   */
  send(frame: LeaseClientFrame): void
  /** Closes the link. Once it settles, no handler is called again. Idempotent. */
  close(): Promise<void>
}

/** The client's callbacks. A link never calls them synchronously from a call by the client. */
export interface LeaseLinkHandlers {
  readonly onUp: () => void
  readonly onDown: () => void
  /** Called as soon as a frame arrives, and only while the link is up. */
  readonly onFrame: (frame: LeaseServerFrame) => void
}

/** Creates a client's link, which stays idle until `want` is called. */
export type LeaseLinkFactory = (handlers: LeaseLinkHandlers) => LeaseLink
