import { type Component, defineComponent, STATE_SERVICE } from '@mycelium/component'
import { addPlacement } from './cli.ts'
import { PLACEMENT_COMMANDS } from './commands.ts'

/** The component behind `capacity` and `rebalance`. It runs only for its commands. */
export const placementComponent: Component = defineComponent({
  name: 'placement',
  needs: [STATE_SERVICE],
  commands: PLACEMENT_COMMANDS,
  cli: addPlacement,
  load: async () => (await import('./running.ts')).createPlacement,
})
