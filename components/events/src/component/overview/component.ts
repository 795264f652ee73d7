import { type Component, defineComponent, HEADLINE_HOOK, implement } from '@mycelium/component'
import { PRIMARY_SERVICE } from '@mycelium/spores/component'
import { addOverview, fetchHeadline } from './cli.ts'
import { OVERVIEW_COMMANDS } from './commands.ts'

/** The component that gives the verdict on the network. It runs only for its command. */
export const overviewComponent: Component = defineComponent({
  name: 'overview',
  needs: [PRIMARY_SERVICE],
  commands: OVERVIEW_COMMANDS,
  cli: addOverview,
  hooks: [implement(HEADLINE_HOOK, fetchHeadline)],
  load: async () => (await import('./running.ts')).createOverview,
})
