import type { CommandSpecs } from '@mycelium/component'
import * as z from 'zod'
import { vmName } from '@mycelium/lan'
import { costSlots, costSummary } from '../../schemas/costs.ts'

export const COST_COMMANDS = {
  'vm.costs': {
    summary: 'Show the traffic, disk writes and CPU time of a VM or a project over the last day',
    access: { role: 'read', on: { field: 'name' } },
    authority: 'read',
    where: 'daemon',
    input: z.lazy(() => z.object({ name: vmName })),
    output: z.lazy(() =>
      z.object({
        /** The time of the response, in ms since 1970. */
        at: z.int(),
        /** The length of a slot. */
        slotMs: z.int(),
        slots: costSlots,
        cost: costSummary.optional(),
      }),
    ),
  },
} as const satisfies CommandSpecs
