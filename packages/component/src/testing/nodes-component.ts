import { type Component, defineComponent } from '../contract/component.ts'
import { NODE_COMMANDS } from '../commands/node-commands.ts'

/** Stands in for the node's command `nodes`, which components call to check their links. */
export const nodesComponent: Component = defineComponent({
  name: 'nodes',
  commands: { nodes: NODE_COMMANDS.nodes },
  load: async () => (context) => ({
    handlers: { nodes: () => ({ members: [...context.members()] }) },
  }),
})
