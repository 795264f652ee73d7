/** Builds and validates a leader's proposal when no notarization binds it. */
import { CLOCK_TOLERANCE_MS } from '../constants.ts'
import { batchBytesMaxIn, batchOf, type Batch } from './batch.ts'
import type { Context } from './effects.ts'
import type { Ledger } from './ledger.ts'
import type { Approval } from './messages.ts'
import type { Pool } from './pool.ts'

export interface Draft {
  readonly batch: Batch
  readonly approvals: readonly Approval[]
}

/**
 * Once every member has failed as leader, their clocks may differ. The log's time then stops, and
 * decisions continue. Byzantine members alone cannot cause this.
 */
const isClockless = (ledger: Ledger, view: number): boolean => view > ledger.seats.length

export function draftBatch(
  { crypto, now }: Context,
  ledger: Ledger,
  pool: Pool,
  view: number,
): Draft {
  const time = isClockless(ledger, view) ? ledger.time : ledger.timeAt(now.unixMs)
  const { items, approvals } = pool.select(time, batchBytesMaxIn(view))
  return { batch: batchOf(crypto, ledger.nextHeader(time), items), approvals }
}

/**
 * Validates a proposed batch. Each entry must take effect, so that a certificate proves the effect.
 */
export function isAcceptable(
  { now }: Context,
  ledger: Ledger,
  pool: Pool,
  { batch, approvals }: Draft,
  view: number,
): boolean {
  const { header, leaves } = batch
  const { time } = header
  const isTimely =
    time === ledger.time
      ? time >= now.unixMs - CLOCK_TOLERANCE_MS || isClockless(ledger, view)
      : time > ledger.time && Math.abs(time - now.unixMs) <= CLOCK_TOLERANCE_MS
  const sizeBytes = leaves.reduce((sum, leaf) => sum + leaf.sizeBytes, 0)
  if (!ledger.isNext(header) || !isTimely || sizeBytes > batchBytesMaxIn(view)) return false
  const isApproved = pool.approvedWith(approvals)
  const subjects = new Set<string>()
  return leaves.every((leaf) => {
    const item = pool.itemOf(leaf)
    if (item === undefined || subjects.has(item.subject)) return false
    subjects.add(item.subject)
    return ledger.judge(item, time) === 'now' && isApproved(item)
  })
}
