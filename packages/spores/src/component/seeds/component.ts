import { type Component, defineComponent } from '@mycelium/component'
import * as z from 'zod'
import { linesOf, seedView, type SeedView } from './describe.ts'

/** The component that finds moved members and rotated keys through files at the witnesses. */
export const seedsComponent: Component = defineComponent({
  name: 'seeds',
  needs: ['state', 'gossip'],
  starts: 'always',
  status: {
    fields: { seeds: z.array(seedView).optional() },
    lines: ({ seeds = [] }: { readonly seeds?: readonly SeedView[] }) => seeds.flatMap(linesOf),
  },
  load: async () => (await import('./running.ts')).createSeeds,
})
