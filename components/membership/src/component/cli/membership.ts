import {
  type AddCommand,
  addNodeOptions,
  addPlaceOptions,
  integer,
  printVerbatim,
  yesOption,
} from '@mycelium/component/cli'
import { addMachineAnswers } from '@mycelium/setup/component'
import { Option } from 'commander'
import { lazy } from './lazy.ts'
import { nodeTypeOption } from './node-type-option.ts'

const FORCE = 'continue even if a volume loses its only replica or key'

/** Adds `mycelium init`, `join`, `leave`, `revoke` and `identity`. */
export const addMembership: AddCommand = (program, act) => {
  addPlaceOptions(
    program
      .command('init')
      .description('Only create a network, without starting its node')
      .requiredOption('--name <name>', 'display name of the network')
      .addOption(nodeTypeOption('type of this node'))
      .option(
        '--authority-threshold <count>',
        'signatures required to admit a node; only 1 is accepted, because init has one founder',
        integer(1, 16),
        1,
      ),
  ).action(lazy(act, 'init'))
  addJoin(program, act)
  addNodeOptions(
    program
      .command('leave')
      .description('Remove this node from the network')
      .option('--force', FORCE),
  ).action(lazy(act, 'leave'))
  addNodeOptions(
    program
      .command('rejoin')
      .description('Readmit this node, keeping its ID and data')
      .option('--token-file <file>', 'read the token from this file; - for standard input'),
  ).action(lazy(act, 'rejoin'))
  addRevoke(program, act)
  addIdentity(program, act)
}

const addJoin: AddCommand = (program, act) => {
  const join = addPlaceOptions(
    program
      .command('join')
      .description('Join a network with a short code or a token')
      .option('--token-file <file>', 'read the token from this file; - for standard input')
      .option('--at <host>', 'HOST or HOST:PORT of the node that made the code, instead of mDNS')
      .argument('[code]', 'short join code; a token is only accepted from --token-file')
      // A code may be typed with spaces.
      .allowExcessArguments(),
  )
  addMachineAnswers(join)
  join.action(lazy(act, 'join'))
}

const addRevoke: AddCommand = (program, act) => {
  addNodeOptions(
    program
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
      .addOption(yesOption('do not ask at a terminal if guests or the majority need that node')),
  ).action(lazy(act, 'revoke'))
}

const addIdentity: AddCommand = (program, act) => {
  const identity = printVerbatim(program.command('identity')).description(
    "Show, rotate, back up and restore this node's identity",
  )
  addNodeOptions(identity.command('show').description("Show this node's identity")).action(
    lazy(act, 'show'),
  )
  addNodeOptions(
    identity
      .command('rotate')
      .description("Rotate this node's certificate or key, or a network key")
      .addOption(
        new Option('--what <key>', 'certificate or key to rotate')
          .choices(['certificate', 'node-key', 'network-key', 'isolation-key'])
          .default('certificate'),
      )
      .option('--force', FORCE),
  ).action(lazy(act, 'rotate'))
  addBackup(identity, act)
}

const addBackup: AddCommand = (identity, act) => {
  addNodeOptions(
    identity
      .command('backup')
      .description("Write this node's identity to a passphrase-encrypted file")
      .option(
        '--passphrase-file <file>',
        'read the passphrase from this file; - for standard input',
      )
      .argument('<file>', 'file to write; must not exist'),
  ).action(lazy(act, 'backup'))
  addPlaceOptions(
    identity
      .command('restore')
      .description("Restore this node's identity from a backup")
      .option(
        '--passphrase-file <file>',
        'read the passphrase from this file; - for standard input',
      )
      .argument('<file>', 'file written by "identity backup"'),
  ).action(lazy(act, 'restore'))
}
