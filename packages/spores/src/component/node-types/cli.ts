import { type AddCommand, nodeGroupOf, plainCommands } from '@mycelium/component/cli'
import { Argument } from 'commander'
import { NODE_TYPE_COMMANDS, type PromotionView } from './commands.ts'

/** Adds the subcommands of `mycelium node` that promote a node or change its type. */
export const addNodeTypes: AddCommand = (program, act) => {
  const add = plainCommands(nodeGroupOf(program), act, NODE_TYPE_COMMANDS)
  for (const verb of ['promote', 'demote', 'auto'] as const) {
    add(`node.${verb}`, {
      arguments: { node: ['[node]', 'name or ID of a light node (default: this node)'] },
      lines: ({ node, promotion }) => describePromotion(node, promotion),
    })
  }
  add('node.type', {
    arguments: {
      node: ['<node>', 'name or ID of another node, which must be running'],
      type: new Argument('<type>', 'its new type').choices(['full', 'light']),
    },
    options: [['--force', 'make it a light node even if the network needs it as a full node']],
    input: ({ node, type, force }: { node: string; type: string; force?: true }) => ({
      node,
      nodeType: type === 'full' ? ('sclerotium-dedicated' as const) : ('rhizomorph' as const),
      force,
    }),
    lines: (_result, _typed, { node, nodeType }) => [
      nodeType === 'rhizomorph'
        ? `${node} is a light node: it is no authority and does not replicate the shared state`
        : `${node} is a full node and an authority; mycelium members shows its replica`,
    ],
  })
}

function describePromotion(node: string, { isPromoted, reason, work }: PromotionView): string[] {
  if (isPromoted) return [`${node} is promoted ${reason}; it takes work as a light node`]
  const lines = [`${node} is demoted ${reason}; it gets no new work`]
  if (work.length === 0) return lines
  return [
    ...lines,
    `still there: ${work.join(', ')}`,
    'replicas move once another node has room for them; move a VM with mycelium vm migrate VM',
  ]
}
