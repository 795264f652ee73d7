import {
  clientOf,
  EXIT_OK,
  nodeLabel,
  nodeName,
  nodeNameOrId,
  UsageError,
} from '@mycelium/component'
import {
  type AddCommand,
  addNodeOptions,
  checkArgument,
  nodeGroupOf,
  type NodeOptions,
  pathsOf,
} from '@mycelium/component/cli'
import { NAME_COMMANDS } from './commands.ts'

interface SetOptions extends NodeOptions {
  readonly name?: string
  readonly label?: string[]
  readonly removeLabel?: string[]
}

const labels = (text: string, earlier: string[] = []): string[] => [
  ...earlier,
  checkArgument(text, nodeLabel),
]

/** Adds `mycelium node set`. */
export const addNodeSet: AddCommand = (program, act) => {
  const command = nodeGroupOf(program)
    .command('set')
    .description(NAME_COMMANDS['node.set'].summary)
    .argument('<node>', 'node name or ID, as shown by mycelium nodes')
    .option('--name <name>', 'new name of the node')
    .option('--label <label>', 'add a label, such as ssd, for placement rules (repeatable)', labels)
    .option('--remove-label <label>', 'remove a label (repeatable)', labels)
  addNodeOptions(command).action(
    act(async (options: SetOptions, context) => {
      const node = checkArgument(command.args[0] ?? '', nodeNameOrId)
      const { label: addLabels, removeLabel: removeLabels } = options
      const name = options.name === undefined ? undefined : checkArgument(options.name, nodeName)
      const isLabeled = (addLabels ?? removeLabels) !== undefined
      if (name === undefined && !isLabeled)
        throw new UsageError('specify what to change: --name, --label or --remove-label')
      const input = { node, name, addLabels, removeLabels }
      const init = { paths: pathsOf(options), signal: context.signal }
      const result = await clientOf(NAME_COMMANDS)('node.set', input, init)
      const { formerName = 'the node', labels: now } = result
      const named =
        formerName === name ? `${name} already has that name` : `${formerName} is now ${name}`
      const labeled = `${result.name} has ${now ? `the labels ${now.join(', ')}` : 'no labels'}`
      context.result('mycelium.node.set/1', result, () => [
        ...(name === undefined ? [] : [named]),
        ...(isLabeled ? [labeled] : []),
      ])
      return EXIT_OK
    }),
  )
}
