import { PeerRequest } from '@mycelium/component/peers'
import * as z from 'zod'
import type { CostSlot } from '../../core/costs/cost-history.ts'
import { costSlots } from '../../schemas/costs.ts'

export interface CostsRequest {
  /** The VM's id, which a later VM of the same name does not share. */
  readonly id: string
  /** The start of the first slot that is wanted. */
  readonly since: number
  readonly withCode: boolean
}

export interface CostsResponse {
  readonly slots: readonly CostSlot[]
  /** The memory of the code that its emulator on this host has translated. It needs `withCode`. */
  readonly translatedMebibytes?: number | undefined
}

export const COSTS = new PeerRequest<CostsRequest, CostsResponse>({
  name: 'vm-costs',
  summary: "read a VM's traffic, disk writes and CPU time of the last day",
  callers: 'members',
  request: z.object({ id: z.string().max(64), since: z.int(), withCode: z.boolean() }),
  response: z.object({ slots: costSlots, translatedMebibytes: z.int().min(0).optional() }),
  // A day takes about 25 kB, and `ps` asks for all projects at once.
  limits: { messageBytesMax: 2 ** 16, handlersMax: 256 },
  timeoutMs: 2_000,
})
