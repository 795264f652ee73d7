import type { BulkChannel, BulkChannelEvents, TypedEvents } from '@mycelium/interface'
import type { FailedPath, LinkReport } from './core/session-types.ts'

/** One link of a channel, as it is now. */
export interface LinkStats extends LinkReport {
  /** The two ends of the link, or as much of them as is known. */
  readonly name: string
}

/** A path to the peer that has no link because its attempts failed. */
export interface FailedPathStats extends FailedPath {
  /** The path's address. */
  readonly name: string
}

export interface LinkedChannelEvents extends BulkChannelEvents {
  /** A link has become ready for messages. */
  'link-up': { readonly link: number; readonly path: number }
  /** A link was lost. Its fragments in flight are resent over the other links. */
  'link-down': { readonly link: number; readonly path: number; readonly why: string }
}

type WithoutEvents = Omit<BulkChannel, keyof TypedEvents<BulkChannelEvents>>

/** A channel over up to 16 links, with statistics and events for each link. */
export interface LinkedChannel extends WithoutEvents, TypedEvents<LinkedChannelEvents> {
  /** True if this end opened the channel. */
  readonly isOpener: boolean
  /** Returns the statistics of every ready link, oldest first. */
  links(): LinkStats[]
  /** Returns the failing paths, which are still being retried. Only the opener has paths. */
  failedPaths(): FailedPathStats[]
  /**
   * Returns a received message's memory for reuse, which reduces garbage collection at high
   * throughput. Neither `bytes` nor another view of its memory may be used afterwards.
   */
  recycle(bytes: Uint8Array): void
}
