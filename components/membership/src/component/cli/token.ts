import { NODE_COMMANDS } from '@mycelium/component'
import { type AddCommand, addNodeOptions, duration, plainCommands } from '@mycelium/component/cli'
import { lazy } from './lazy.ts'
import { nodeTypeLabel, nodeTypeOption } from './node-type-option.ts'

/** The maximum lifetime of a token: 30 days. */
export const TTL_SECONDS_MAX = 2_592_000
const HOUR_SECONDS = 3_600

const collect = (text: string, before: string[]): string[] => [...before, text]

const ROLE_HELP = 'grant this role to the joining node (repeatable)'

/** Adds `mycelium token create|list|revoke` and `mycelium code create`. */
export const addToken: AddCommand = (program, act) => {
  const token = program.command('token').description('Manage join tokens')
  addNodeOptions(
    token
      .command('create')
      .description('Create and print a single-use join token')
      .option(
        '--ttl <time>',
        'how long the token is valid, in seconds or such as 30m or 2d',
        duration(TTL_SECONDS_MAX),
        HOUR_SECONDS,
      )
      .addOption(nodeTypeOption('type of the joining node'))
      .option('--role <role>', ROLE_HELP, collect, [])
      .option(
        '--address <multiaddr>',
        'address at which to reach this node, instead of its listen addresses (repeatable)',
        collect,
        [],
      ),
  ).action(lazy(act, 'createToken'))
  const add = plainCommands(token, act, NODE_COMMANDS)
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
  addNodeOptions(
    program
      .command('code')
      .description('Manage short join codes')
      .command('create')
      .description('Create and print a short join code for a machine on the LAN')
      .addOption(nodeTypeOption('type of the joining node'))
      .option('--role <role>', ROLE_HELP, collect, []),
  ).action(lazy(act, 'createCode'))
}
