import type { AbortOptions, NodeId } from './base.ts'

/**
 * Returns what a library still waits for, as a clause for people, or `undefined` if nothing. A
 * rejection counts as waiting.
 */
export type MemberCheck = (
  leaving: readonly NodeId[],
) => string | undefined | Promise<string | undefined>

/** Tells a library that keeps replicas on the members of a store which members come and go. */
export interface MemberChanges {
  /** Returns the members on which replicas belong, sorted. Some may not be running. */
  staying(): readonly NodeId[]
  /** Returns the members that a majority of the voters no longer lists, until they are removed. */
  leaving(): readonly NodeId[]
  /**
   * Holds back the removal of the leaving members, and this member's `ready`, until `check` returns
   * `undefined`. It is called a few times a second while either waits, and never twice at once.
   */
  hold(check: MemberCheck): Disposable
  /** Resolves when keys and leases can be used. Unlike `ready`, it does not wait for holds. */
  available(options?: AbortOptions): Promise<void>
}
