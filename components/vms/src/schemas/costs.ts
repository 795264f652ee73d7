/** The schemas of `core/costs/cost-history.ts`, which explains their fields. */
import * as z from 'zod'
import { SLOT_MS, SLOTS_MAX } from '../core/costs/cost-history.ts'

const cost = z.lazy(() => {
  const amount = z.int().min(0)
  const bytes = amount.optional()
  return z.object({ ms: amount, sentBytes: bytes, writtenBytes: bytes, cpuMs: amount })
})

export const costSummary = z.lazy(() => z.object({ recent: cost.optional(), day: cost }))

export const costSlots = z.lazy(() =>
  z.array(cost.unwrap().extend({ at: z.int().multipleOf(SLOT_MS) })).max(SLOTS_MAX),
)
