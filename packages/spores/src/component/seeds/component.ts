import { type Component, defineComponent } from '@mycelium/component'
import * as z from 'zod'
import { GOSSIP_SERVICE } from '../gossip/service.ts'
import { PRIMARY_SERVICE } from '../state/service.ts'
import { linesOf, seedView, type SeedView } from './describe.ts'
import { SEED_SETTINGS } from './settings.ts'

/** The component that finds moved members and rotated keys through files at the witnesses. */
export const seedsComponent: Component = defineComponent({
  name: 'seeds',
  needs: [PRIMARY_SERVICE, GOSSIP_SERVICE],
  starts: 'always',
  settings: { shape: SEED_SETTINGS, sharing: 'network' },
  status: {
    fields: { seeds: z.array(seedView).optional() },
    lines: ({ seeds = [] }: { readonly seeds?: readonly SeedView[] }) => seeds.flatMap(linesOf),
  },
  load: async () => (await import('./running.ts')).createSeeds,
})
