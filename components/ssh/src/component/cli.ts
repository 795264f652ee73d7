import { type AddCommand, addNodeOptions, plainCommands } from '@mycelium/component/cli'
import type { Options } from './cli-actions.ts'
import { SSH_COMMANDS } from './commands.ts'

/** Adds `mycelium ssh`. */
export const addSsh: AddCommand = (program, act) => {
  const group = program.command('ssh').description('Manage SSH access to services and VMs')
  const add = plainCommands(group, act, SSH_COMMANDS)
  for (const verb of ['show', 'on', 'off'] as const) {
    add(`ssh.${verb}`, {
      isDefault: verb === 'show',
      loadLines: async () => {
        const { sshLines } = await import('./describe.ts')
        return (view, typed) => sshLines(view).map((line) => typed(line))
      },
    })
  }
  add('ssh.list', {
    table: {
      head: ['KEY', 'FINGERPRINT'],
      rows: ({ keys }) => keys.map(({ name, fingerprint }) => [name, fingerprint]),
    },
  })
  const adding = addNodeOptions(group.command('add').description(SSH_COMMANDS['ssh.add'].summary))
    .argument('<person>', 'name of the person')
    .argument('<file>', 'file with the public key; - for standard input')
    .option('--label <label>', 'name the key PERSON/ssh.LABEL')
  adding.action(
    act(async (options: Options, context) =>
      (await import('./cli-actions.ts')).addKey(adding.args, options, context),
    ),
  )
  add('ssh.remove', {
    arguments: { key: ['<key>', 'name or fingerprint of the key'] },
    sentence: (_, { key }) => `Removed ${key}`,
  })
}
