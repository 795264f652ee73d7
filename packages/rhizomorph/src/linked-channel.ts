import type { BulkChannel, BulkChannelEvents, TypedEvents } from '@mycelium/interface'
import type { FailedPath, LinkReport } from './core/session-types.ts'

/** One link of a channel, as it is now. */
export interface LinkStats extends LinkReport {
  /** The two ends of the link, or as much of them as is known. */
  readonly name: string
}

/** One way to the peer that has no link now, and was tried in vain. */
export interface FailedPathStats extends FailedPath {
  /** Where it leads. */
  readonly name: string
}

export interface LinkedChannelEvents extends BulkChannelEvents {
  /** Messages may flow over it. */
  'link-up': { readonly link: number; readonly path: number }
  /** Nothing flows over it any more; what was under way goes over the others. */
  'link-down': { readonly link: number; readonly path: number; readonly why: string }
}

type WithoutEvents = Omit<BulkChannel, keyof TypedEvents<BulkChannelEvents>>

/** A channel over up to 16 links that tells about each of them. */
export interface LinkedChannel extends WithoutEvents, TypedEvents<LinkedChannelEvents> {
  /** This end opened it. */
  readonly isOpener: boolean
  /** Every link over which messages flow now, oldest first. */
  links(): LinkStats[]
  /** Ways to the peer without a link, which are tried again and again; only where we opened it. */
  failedPaths(): FailedPathStats[]
  /**
   * Takes the memory of a received message for later ones: for consumers of much, who spare the
   * garbage collector so. Neither `bytes` nor another view of its memory may be
   * used afterwards.
   */
  recycle(bytes: Uint8Array): void
}
