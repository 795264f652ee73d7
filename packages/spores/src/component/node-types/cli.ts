import { EXIT_OK } from '@mycelium/component'
import {
  type AddCommand,
  addNodeOptions,
  nodeGroupOf,
  type NodeOptions,
  pathsOf,
} from '@mycelium/component/cli'
import { Argument } from 'commander'
import { NODE_TYPE_COMMANDS, type PromotionView, runCommand } from './commands.ts'

/** Adds the subcommands of `mycelium node` that promote a node or change its type. */
export const addNodeTypes: AddCommand = (program, act) => {
  const group = nodeGroupOf(program)
  for (const verb of ['promote', 'demote', 'auto'] as const) {
    const name = `node.${verb}` as const
    const command = group
      .command(verb)
      .description(NODE_TYPE_COMMANDS[name].summary)
      .argument('[node]', 'name or ID of a light node (default: this node)')
    addNodeOptions(command).action(
      act(async (options: NodeOptions, { signal, result }) => {
        const [node] = command.args
        const done = await runCommand(name, { node }, { paths: pathsOf(options), signal })
        result(`mycelium.${name}/1`, done, () => describePromotion(done.node, done.promotion))
        return EXIT_OK
      }),
    )
  }
  const changing = group
    .command('type')
    .description(NODE_TYPE_COMMANDS['node.type'].summary)
    .argument('<node>', 'name or ID of another node, which must be running')
    .addArgument(new Argument('<type>', 'its new type').choices(['full', 'light']))
    .option('--force', 'make it a light node even if the network needs it as a full node')
  addNodeOptions(changing).action(
    act(async (options: NodeOptions & { readonly force?: true }, { signal, result }) => {
      const [node = '', type] = changing.args
      const nodeType = type === 'full' ? 'sclerotium-dedicated' : 'rhizomorph'
      const input = { node, nodeType, force: options.force } as const
      const done = await runCommand('node.type', input, { paths: pathsOf(options), signal })
      result('mycelium.node.type/1', done, () => [
        type === 'full'
          ? `${node} is a full node and an authority; mycelium members shows its replica`
          : `${node} is a light node: it is no authority and does not replicate the shared state`,
      ])
      return EXIT_OK
    }),
  )
}

function describePromotion(node: string, { isPromoted, reason, work }: PromotionView): string[] {
  if (isPromoted) return [`${node} is promoted ${reason}; it takes work as a light node`]
  const lines = [`${node} is demoted ${reason}; it gets no new work`]
  if (work.length === 0) return lines
  return [
    ...lines,
    `still there: ${work.join(', ')}`,
    'replicas move once another node has room for them; move a VM with mycelium vm migrate',
  ]
}
