/** Stands in for the network's decisions on releases and components. */
import { type Component, defineComponent, type NodeContext } from '@mycelium/component'
import * as z from 'zod'

export class Decisions {
  /** True under the policy `upgrades quorum`. */
  areNeeded = false
  /** The ids of the archives that have been proposed, and of those that a quorum has approved. */
  readonly proposed: string[] = []
  readonly approved: string[] = []

  readonly component: Component = defineComponent({
    name: 'decisions',
    commands: {
      propose: {
        summary: '',
        authority: 'admin',
        where: 'daemon',
        input: z.object({ change: z.object({ id: z.string() }) }),
        output: z.unknown(),
      },
    },
    load: async () => () => ({
      handlers: {
        propose: ({ change }) => {
          this.proposed.push(change.id)
          return { proposal: { id: 'p1', state: 'open' } }
        },
      },
    }),
  })

  trustOf({ trust }: NodeContext): NodeContext['trust'] {
    return {
      ...trust,
      approvalOf: ({ id }) => {
        if (!this.areNeeded) return 'unneeded'
        return this.approved.includes(id) ? 'approved' : 'missing'
      },
    }
  }
}
