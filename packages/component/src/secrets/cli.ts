import type { AddCommand } from '../cli/context.ts'
import { plainCommands } from '../cli/plain-commands.ts'
import { renderTable } from '../cli/table.ts'
import { type KnownSecret, printedIdOf, summarizeSecrets } from '../core/known-secrets.ts'
import type { NodeNames } from '../core/node-names.ts'
import { SECRET_COMMANDS } from './commands.ts'

/** Adds `mycelium secrets`. */
export const addSecrets: AddCommand = (program, act) => {
  const group = program
    .command('secrets')
    .description("Show which secrets revoked nodes know (not Docker's)")
  const add = plainCommands(group, act, SECRET_COMMANDS)
  add('secrets.list', {
    isDefault: true,
    lines: ({ secrets, names }, typed) =>
      renderSecrets(secrets, mapOf(names)).map((line) => typed(line)),
  })
  add('secrets.accept', {
    arguments: { ids: ['[secret...]', 'a secret as listed, or its part before the slash for all'] },
    options: [['--all', 'accept all, as for a machine whose disk you have erased']],
    lines: ({ secrets, names }) =>
      secrets.length > 0
        ? secrets.map((one) => `${printedIdOf(one, mapOf(names))} is accepted.`)
        : ['None was known.'],
  })
}

const mapOf = (names: Readonly<Record<string, string>> = {}): NodeNames =>
  new Map(Object.entries(names))

function renderSecrets(secrets: readonly KnownSecret[], names: NodeNames): readonly string[] {
  if (secrets.length === 0) return ['No revoked node knows a secret that is in use.']
  // Another machine may have that name by now.
  const nameOf = (node: string): string => {
    if (secrets.some(({ lockedOut }) => lockedOut?.includes(node)))
      return `${names.get(node) ?? node} (locked out)`
    return names.has(node) ? `${names.get(node)} (revoked)` : node
  }
  const rows = secrets.map((one) => [printedIdOf(one, names), one.nodes.map(nameOf).join(', ')])
  return [
    ...renderTable(['SECRET', 'KNOWN TO'], rows),
    '',
    ...summarizeSecrets(secrets).flatMap(({ what, fix }) => [what, `  -> ${fix}`]),
    '',
    'To keep one as it is: mycelium secrets accept SECRET',
  ]
}
