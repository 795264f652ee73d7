import { clientOf, EXIT_OK, nodeName, nodeNameOrId } from '@mycelium/component'
import {
  type AddCommand,
  addNodeOptions,
  checkArgument,
  nodeGroupOf,
  type NodeOptions,
  pathsOf,
} from '@mycelium/component/cli'
import { NAME_COMMANDS } from './commands.ts'

/** Adds `mycelium node set`. */
export const addNodeSet: AddCommand = (program, act) => {
  const command = nodeGroupOf(program)
    .command('set')
    .description(NAME_COMMANDS['node.set'].summary)
    .argument('<node>', 'node name or ID, as shown by mycelium nodes')
    .requiredOption('--name <name>', 'new name of the node')
  addNodeOptions(command).action(
    act(async (options: NodeOptions & { readonly name: string }, context) => {
      const node = checkArgument(command.args[0] ?? '', nodeNameOrId)
      const name = checkArgument(options.name, nodeName)
      const init = { paths: pathsOf(options), signal: context.signal }
      const result = await clientOf(NAME_COMMANDS)('node.set', { node, name }, init)
      const { formerName = 'the node' } = result
      context.result('mycelium.node.set/1', result, () => [
        formerName === name ? `${name} already has that name` : `${formerName} is now ${name}`,
      ])
      return EXIT_OK
    }),
  )
}
