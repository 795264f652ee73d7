import { type AddCommand, plainCommands } from '@mycelium/component/cli'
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
  add('ssh.add', {
    arguments: {
      person: ['<person>', 'name of the person'],
      file: ['<file>', 'file with the public key; - for standard input'],
    },
    loadInput: async () => (await import('./cli-actions.ts')).readKey,
    lines: ({ name, fingerprint }) => [`Added ${name}, ${fingerprint}`],
  }).option('--label <label>', 'name the key PERSON/ssh.LABEL')
  add('ssh.remove', {
    arguments: { key: ['<key>', 'name or fingerprint of the key'] },
    sentence: (_, { key }) => `Removed ${key}`,
  })
}
