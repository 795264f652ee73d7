import { nodeLabel, nodeName, nodeNameOrId, UsageError } from '@mycelium/component'
import { type AddCommand, checkArgument, nodeGroupOf, plainCommands } from '@mycelium/component/cli'
import { NAME_COMMANDS } from './commands.ts'

interface SetOptions {
  readonly node: string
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
  const add = plainCommands(nodeGroupOf(program), act, NAME_COMMANDS)
  add('node.set', {
    arguments: { node: ['<node>', 'node name or ID, as shown by mycelium nodes', nodeNameOrId] },
    options: [
      ['--name <name>', 'new name of the node'],
      ['--label <label>', 'add a label, such as ssd, for placement rules (repeatable)', labels],
      ['--remove-label <label>', 'remove a label (repeatable)', labels],
    ],
    input: ({ node, name, label: addLabels, removeLabel: removeLabels }: SetOptions) => {
      if (name !== undefined) checkArgument(name, nodeName)
      if ((name ?? addLabels ?? removeLabels) === undefined)
        throw new UsageError('specify what to change: --name, --label or --remove-label')
      return { node, name, addLabels, removeLabels }
    },
    lines: (result, _, { name, addLabels, removeLabels }) => {
      const { formerName = 'the node', labels: now } = result
      const named =
        formerName === name ? `${name} already has that name` : `${formerName} is now ${name}`
      const labeled = `${result.name} has ${now ? `the labels ${now.join(', ')}` : 'no labels'}`
      return [
        ...(name === undefined ? [] : [named]),
        ...((addLabels ?? removeLabels) ? [labeled] : []),
      ]
    },
  })
}
