import { EXIT_OK } from '@mycelium/component'
import { type AddCommand, addDefaultCommand, addNodeOptions } from '@mycelium/component/cli'
import type { Command } from 'commander'
import type { Options, Verb } from './cli-actions.ts'
import { SSH_COMMANDS } from './commands.ts'

/** Adds `mycelium ssh`. */
export const addSsh: AddCommand = (program, act) => {
  const group = program.command('ssh').description('Manage SSH access to services and VMs')
  const add = (verb: Verb, command = group.command(verb)): Command =>
    addNodeOptions(command.description(SSH_COMMANDS[`ssh.${verb}`].summary)).action(
      act(async (options: Options, context) => {
        await (await import('./cli-actions.ts')).run(verb, command.args, options, context)
        return EXIT_OK
      }),
    )
  add('show', addDefaultCommand(group, 'show'))
  for (const verb of ['on', 'off', 'list'] as const) add(verb)
  add('add')
    .argument('<person>', 'name of the person')
    .argument('<file>', 'file with the public key; - for standard input')
    .option('--label <label>', 'name the key PERSON/ssh.LABEL')
  add('remove').argument('<key>', 'name or fingerprint of the key')
}
