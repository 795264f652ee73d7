/** The schemas of `core/memory/memory-claims.ts`, for daemons and host processes. */
import type { NodeId } from '@mycelium/interface'
import * as z from 'zod'

const amount = z.int().min(0)

export const memoryClaim = z.object({
  epoch: z.string().regex(/^\d{1,20}$/),
  serial: amount,
  heldMebibytes: amount.optional(),
  holders: z.array(z.string().transform((id) => id as NodeId)).readonly(),
  neededMebibytes: amount.optional(),
  wantedMebibytes: amount,
})

export const memoryGrant = z.object({
  grantedMebibytes: amount,
  shareMebibytes: z.int().min(1),
  burstMebibytes: z.int().min(1),
  formerMebibytes: amount.optional(),
})
