import type { AddCommand } from '../cli/context.ts'
import { plainCommands } from '../cli/plain-commands.ts'
import { renderTable } from '../cli/table.ts'
import { type KnownSecret, summarizeSecrets } from '../core/known-secrets.ts'
import { SECRET_COMMANDS } from './commands.ts'

/** Adds `mycelium secrets`. */
export const addSecrets: AddCommand = (program, act) => {
  const group = program.command('secrets').description('Show which secrets revoked nodes know')
  const add = plainCommands(group, act, SECRET_COMMANDS)
  add('secrets.list', {
    isDefault: true,
    lines: ({ secrets }, typed) => renderSecrets(secrets).map((line) => typed(line)),
  })
  add('secrets.accept', {
    arguments: { ids: ['[secret...]', 'a secret as listed, or its part before the slash for all'] },
    options: [['--all', 'accept all, as for a machine whose disk you have erased']],
    lines: ({ secrets }) =>
      secrets.length > 0 ? secrets.map(({ id }) => `${id} is accepted.`) : ['None was known.'],
  })
}

function renderSecrets(secrets: readonly KnownSecret[]): readonly string[] {
  if (secrets.length === 0) return ['No revoked node knows a secret that is in use.']
  const rows = secrets.map(({ id, nodes }) => [id, nodes.join(', ')])
  return [
    ...renderTable(['SECRET', 'KNOWN TO'], rows),
    '',
    ...summarizeSecrets(secrets).flatMap(({ what, fix }) => [what, `  -> ${fix}`]),
    '',
    'To keep one as it is: mycelium secrets accept SECRET',
  ]
}
