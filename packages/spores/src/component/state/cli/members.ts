import { clientOf, NODE_COMMANDS } from '@mycelium/component'
import {
  type AddCommand,
  addNodeOptions,
  commandAction,
  plainCommands,
} from '@mycelium/component/cli'
import { namesOfNodes, resolveNodeName } from '@mycelium/component/core'
import { runCommand, STATE_COMMANDS } from '../commands.ts'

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
  const add = plainCommands(members, act, STATE_COMMANDS)
  add('members.list', {
    isDefault: true,
    description: 'List the voters and learners of the shared state',
    schema: 'mycelium.members/1',
    table: {
      head: ['NODE', 'ROLE', 'STATE', 'BEHIND'],
      rows: (result) =>
        result.members.map(({ node, role, isActive, lag }) => [
          node,
          role,
          isActive === undefined ? '' : isActive ? 'active' : 'silent',
          lag === undefined ? '' : String(lag),
        ]),
    },
  })
  for (const [change, description] of Object.entries(CHANGES)) {
    const command = members
      .command(change)
      .description(description)
      .argument('<node>', 'node name or ID, as shown by mycelium nodes')
    addNodeOptions(command).action(
      commandAction(act, async (_, context, [given = '']) => {
        const { members: known } = await clientOf(NODE_COMMANDS)('nodes', {}, context)
        const node = resolveNodeName(given, namesOfNodes(known))
        const input = { change: change as keyof typeof CHANGES, node }
        await runCommand('members.change', input, context)
        // An unknown id is accepted, because this node may not have met that node yet.
        const wasKnown = known.some((member) => member.node === node)
        context.result('mycelium.members.change/1', { ...input, wasKnown }, () => [
          wasKnown
            ? 'recorded; mycelium members shows when it is applied'
            : `recorded, but no member ${node} is known here: check the id`,
        ])
      }),
    )
  }
  const lease = program.command('lease').description('Inspect fencing leases')
  const addToLease = plainCommands(lease, act, STATE_COMMANDS)
  addToLease('lease.list', {
    description: 'List the fencing leases',
    table: {
      head: ['NAME', 'EPOCH', 'HOLDER', 'TTL', 'VERSION'],
      rows: ({ leases }) =>
        leases.map((one) => [
          one.name,
          one.epoch,
          one.holder ?? 'free',
          `${one.ttlMs} ms`,
          one.version,
        ]),
    },
  })
}
