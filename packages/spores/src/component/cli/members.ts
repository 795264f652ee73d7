import { clientOf, EXIT_OK, NODE_COMMANDS } from '@mycelium/component'
import {
  type AddCommand,
  addDefaultCommand,
  addNodeOptions,
  type CommandContext,
  type NodeOptions,
  pathsOf,
  renderTable,
} from '@mycelium/component/cli'
import { namesOfNodes, resolveNodeName } from '@mycelium/component/core'
import { runCommand } from '../commands.ts'

const CHANGES = {
  add: 'Let a node replicate the shared state again, and vote if needed',
  promote: 'Prefer a node as a voter',
  demote: 'Make a node a learner, which replicates but does not vote',
  remove: 'Stop replicating the shared state to a node; it stays in the network',
} as const

/** Adds `mycelium members` and `mycelium lease list`. */
export const addMembers: AddCommand = (program, act) => {
  const members = program
    .command('members')
    .description('Manage the voters and learners of the shared state')
  addNodeOptions(
    addDefaultCommand(members, 'list').description(
      'List the voters and learners of the shared state',
    ),
  ).action(act(showMembers))
  for (const [change, description] of Object.entries(CHANGES)) {
    const command = members
      .command(change)
      .description(description)
      .argument('<node>', 'node name or ID, as shown by mycelium nodes')
    addNodeOptions(command).action(
      act(async (options: NodeOptions, context) => {
        const init = { paths: pathsOf(options), signal: context.signal }
        const { members: known } = await clientOf(NODE_COMMANDS)('nodes', {}, init)
        const node = resolveNodeName(command.args[0] ?? '', namesOfNodes(known))
        const input = { change: change as keyof typeof CHANGES, node }
        await runCommand('members.change', input, init)
        // An unknown id is accepted, because this node may not have met that node yet.
        const wasKnown = known.some((member) => member.node === node)
        context.result('mycelium.members.change/1', { ...input, wasKnown }, () => [
          wasKnown
            ? 'recorded; mycelium members shows when it is applied'
            : `recorded, but no member ${node} is known here: check the id`,
        ])
        return EXIT_OK
      }),
    )
  }
  const lease = program.command('lease').description('Inspect fencing leases')
  addNodeOptions(lease.command('list').description('List the fencing leases')).action(
    act(showLeases),
  )
}

async function showMembers(options: NodeOptions, context: CommandContext): Promise<number> {
  const { signal } = context
  const result = await runCommand('members.list', {}, { paths: pathsOf(options), signal })
  context.result('mycelium.members/1', result, () =>
    renderTable(
      ['NODE', 'ROLE', 'STATE', 'BEHIND'],
      result.members.map(({ node, role, isActive, lag }) => [
        node,
        role,
        isActive === undefined ? '' : isActive ? 'active' : 'silent',
        lag === undefined ? '' : String(lag),
      ]),
    ),
  )
  return EXIT_OK
}

async function showLeases(options: NodeOptions, context: CommandContext): Promise<number> {
  const { signal } = context
  const { leases } = await runCommand('lease.list', {}, { paths: pathsOf(options), signal })
  context.result('mycelium.lease.list/1', { leases }, () =>
    renderTable(
      ['NAME', 'EPOCH', 'HOLDER', 'TTL', 'VERSION'],
      leases.map(({ name, epoch, holder, ttlMs, version }) => [
        name,
        epoch,
        holder ?? 'free',
        `${ttlMs} ms`,
        version,
      ]),
    ),
  )
  return EXIT_OK
}
