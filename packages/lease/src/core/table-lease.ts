/** One lease in a grantor's table, and the conditions that the table tests on it. */
import type { LeaseView, MonotonicMs } from '@mycelium/interface'
import { isSameToken, type LeaseEntry, viewOf } from './lease-entry.ts'
import type { AcquireRequest, LeaseClaim } from './lease-messages.ts'
import { termsOf } from './lease-terms.ts'

/** How long an expired lease without a record keeps its name in a full table. */
const ABANDONED_AFTER_MS = 60_000

/**
 * Identifies a request until it is answered, or a watch until it is cancelled. Set by the shell.
 */
export type RequestKey = number

export interface Waiter {
  readonly key: RequestKey
  readonly request: AcquireRequest
}

export interface Lease {
  entry: LeaseEntry
  /** The time from which another node may be granted the lease. Unused while it is free. */
  expiresAt: MonotonicMs
  waiters: Waiter[]
  readonly watchers: Set<RequestKey>
  doubt: boolean
}

export const isInUse = ({ doubt, waiters, watchers }: Lease): boolean =>
  doubt || waiters.length + watchers.size > 0

/** Returns true if a claim names the current grant, and that grant may still be used. */
export function isHeld(lease: Lease, claim: LeaseClaim, now: MonotonicMs, floor: bigint): boolean {
  const { entry } = lease
  const isCurrent = entry.holder === claim.holder && entry.epoch === claim.epoch
  if (!isCurrent || !isSameToken(entry.token, claim.token)) return false
  const { lasts, renewsLate } = termsOf(entry.token)
  // A restored backup may lack a later grant, whose holder has acted while this one was paused.
  if (renewsLate && !lasts) return entry.epoch > floor
  return lasts || now < lease.expiresAt
}

/** Returns true for a lease without a record that expired long ago, as a failed process's lock. */
export function isAbandoned({ entry, expiresAt }: Lease, now: MonotonicMs): boolean {
  if (entry.holder === undefined || entry.record.length > 0) return false
  if (now < expiresAt + ABANDONED_AFTER_MS) return false
  const { lasts, renewsLate } = termsOf(entry.token)
  return !lasts && !renewsLate
}

/** Returns true if a request takes a lease from its holder. The caller compares the version. */
export function isSeized({ token }: LeaseEntry, request: AcquireRequest): boolean {
  return request.expectVersion !== undefined && termsOf(request.token).seize && termsOf(token).lasts
}

/** Returns true if a request's condition holds. Only a transfer leaves a holder without a token. */
export function isExpected(
  entry: LeaseEntry,
  { expectVersion, holder, token }: AcquireRequest,
): boolean {
  if (expectVersion === undefined || expectVersion === entry.version) return true
  const isTransferred = entry.holder === holder && entry.token.length === 0
  return isTransferred && expectVersion + 1n === entry.version && !!termsOf(token).acceptsTransfer
}

/** Returns the view for a read. An expired lease reads as free even if nobody has acquired it. */
export function readOf({ entry, expiresAt }: Lease, now: MonotonicMs): LeaseView {
  const { holder: _, ...free } = viewOf(entry)
  return now < expiresAt ? viewOf(entry) : free
}
