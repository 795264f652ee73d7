import { NODE_COMMANDS } from '@mycelium/component'
import {
  type AddCommand,
  addNodeOptions,
  integer,
  lazyActions,
  plainCommands,
} from '@mycelium/component/cli'

const load = () => import('./status-action.ts')

/** Adds `mycelium status` and `mycelium nodes`. */
export const addStatus: AddCommand = (program, act) => {
  const status = program
    .command('status')
    .description('Show node and network status')
    .option('--wait', 'wait until the node is ready')
    .option('--timeout <seconds>', 'time limit for --wait', integer(1, 86_400), 60)
  addNodeOptions(status).action(lazyActions(act, load)('showStatus'))
  const add = plainCommands(program, act, NODE_COMMANDS)
  add('nodes', {
    description: 'List the nodes of the network',
    loadLines: async () => {
      const { renderMembers } = await load()
      return ({ members }) => renderMembers(members, { showsIds: true })
    },
  })
}
