import { NODE_COMMANDS } from '@mycelium/component'
import {
  type AddCommand,
  addNodeOptions,
  duration,
  lazyActions,
  plainCommands,
  repeated,
} from '@mycelium/component/cli'
import { nodeTypeLabel, nodeTypeOption } from './node-type-option.ts'

/** The maximum lifetime of a token: 30 days. */
export const TTL_SECONDS_MAX = 2_592_000
const HOUR_SECONDS = 3_600

const ROLE_HELP = 'grant this role to the joining node (repeatable)'

const load = () => import('./actions.ts')

/** Adds `mycelium token create|list|revoke` and `mycelium code create`. */
export const addToken: AddCommand = (program, act) => {
  const token = program.command('token').description('Manage join tokens')
  const add = plainCommands(token, act, NODE_COMMANDS)
  add('token.create', {
    description: 'Create and print a single-use join token',
    options: [
      [
        '--ttl <time>',
        'how long the token is valid, in seconds or such as 30m or 2d',
        duration(TTL_SECONDS_MAX),
        HOUR_SECONDS,
      ],
      nodeTypeOption('type of the joining node'),
      ['--role <role>', ROLE_HELP, repeated, []],
      [
        '--address <multiaddr>',
        'address at which to reach this node, instead of its listen addresses (repeatable)',
        repeated,
        [],
      ],
    ],
    loadInput: async () => (await load()).checkTokenOptions,
    // Nothing else goes to standard output, so that it can be redirected.
    lines: (result) => [result.token],
  })
  add('token.list', {
    description: "List this node's join tokens, without their secrets",
    table: {
      head: ['ID', 'TYPE', 'ROLES', 'EXPIRES', 'STATE'],
      rows: ({ tokens }) =>
        tokens.map(({ tokenId, nodeType, roles, expiresAt, state }) => [
          tokenId,
          nodeTypeLabel(nodeType),
          roles.join(','),
          new Date(expiresAt * 1_000).toISOString(),
          state,
        ]),
    },
  })
  add('token.revoke', {
    description: 'Revoke an unused join token',
    arguments: { tokenId: ['<id>', 'token ID, as shown by mycelium token list'] },
    value: (_, input) => input,
    sentence: (_, { tokenId }) => `token ${tokenId} is revoked`,
  })
  const code = program
    .command('code')
    .description('Manage short join codes')
    .command('create')
    .description('Create and print a short join code for a machine on the LAN')
    .addOption(nodeTypeOption('type of the joining node'))
    .option('--role <role>', ROLE_HELP, repeated, [])
  addNodeOptions(code).action(lazyActions(act, load)('createCode'))
}
