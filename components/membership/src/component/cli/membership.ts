import { NODE_COMMANDS } from '@mycelium/component'
import {
  type AddCommand,
  addNodeOptions,
  addPlaceOptions,
  integer,
  lazyActions,
  plainCommands,
  printVerbatim,
  yesOption,
} from '@mycelium/component/cli'
import { addMachineAnswers } from '@mycelium/setup/component'
import { Option } from 'commander'
import { nodeTypeLabel, nodeTypeOption } from './node-type-option.ts'

const FORCE = ['--force', 'continue even if a volume loses its only replica or key'] as const
const TOKEN_FILE = [
  '--token-file <file>',
  'read the token from this file; - for standard input',
] as const
const PASSPHRASE_FILE = [
  '--passphrase-file <file>',
  'read the passphrase from this file; - for standard input',
] as const

const load = () => import('./actions.ts')

/** Adds `mycelium init`, `join`, `leave`, `revoke` and `identity`. */
export const addMembership: AddCommand = (program, act) => {
  const run = lazyActions(act, load)
  const init = program
    .command('init')
    .description('Only create a network, without starting its node')
    .requiredOption('--name <name>', 'display name of the network')
    .addOption(nodeTypeOption('type of this node'))
    .option(
      '--authority-threshold <count>',
      'signatures required to admit a node; only 1 is accepted, because init has one founder',
      integer(1, 16),
      1,
    )
  addPlaceOptions(init).action(run('init'))
  const join = program
    .command('join')
    .description('Join a network with a short code or a token')
    .option(...TOKEN_FILE)
    .option('--at <host>', 'HOST or HOST:PORT of the node that made the code, instead of mDNS')
    .argument('[code]', 'short join code; a token is only accepted from --token-file')
    // A code may be typed with spaces.
    .allowExcessArguments()
  addMachineAnswers(addPlaceOptions(join).action(run('join')))
  const add = plainCommands(program, act, NODE_COMMANDS)
  add('leave', {
    description: 'Remove this node from the network',
    options: [FORCE],
    loadLines: async () => (await load()).leaveLines,
  })
  add('rejoin', {
    description: 'Readmit this node, keeping its ID and data',
    options: [TOKEN_FILE],
    loadInput: async () => (await load()).readJoinToken,
    schema: 'mycelium.identity/1',
    lines: ({ networkName = '', nodeType }) => [
      `this node is a member of ${networkName} again, as a ` +
        `${nodeTypeLabel(nodeType)} node with the same id and data`,
    ],
  })
  const revoke = program
    .command('revoke')
    .description('Remove a node from the network')
    .argument('<node>', 'node name or ID, as shown by mycelium nodes')
    .addOption(
      new Option(
        '--reason <reason>',
        'reason for the removal; compromised also rotates the isolation key',
      )
        .choices(['left', 'removed', 'compromised'])
        .default('removed'),
    )
    .addOption(yesOption('do not ask at a terminal if guests or the majority need that node'))
  addNodeOptions(revoke).action(run('revoke'))
  addIdentity(program, act)
}

const addIdentity: AddCommand = (program, act) => {
  const identity = printVerbatim(program.command('identity')).description(
    "Show, rotate, back up and restore this node's identity",
  )
  const add = plainCommands(identity, act, NODE_COMMANDS)
  const shown = {
    schema: 'mycelium.identity/1',
    loadLines: async () => (await load()).identityLines,
  }
  add('identity.show', { ...shown, description: "Show this node's identity" })
  add('identity.rotate', {
    ...shown,
    description: "Rotate this node's certificate or key, or a network key",
    options: [
      new Option('--what <key>', 'certificate or key to rotate')
        .choices(['certificate', 'node-key', 'network-key', 'isolation-key'])
        .default('certificate'),
      FORCE,
    ],
  })
  const run = lazyActions(act, load)
  const backup = identity
    .command('backup')
    .description("Write this node's identity to a passphrase-encrypted file")
    .option(...PASSPHRASE_FILE)
    .argument('<file>', 'file to write; must not exist')
  addNodeOptions(backup).action(run('backup'))
  const restore = identity
    .command('restore')
    .description("Restore this node's identity from a backup")
    .option(...PASSPHRASE_FILE)
    .argument('<file>', 'file written by "identity backup"')
  addPlaceOptions(restore).action(run('restore'))
}
