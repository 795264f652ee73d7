import {
  type AddCommand,
  addNodeOptions,
  integer,
  lazyActions,
  plainCommands,
} from '@mycelium/component/cli'
import { COMPONENT_COMMANDS } from './commands.ts'
import { ENTRY_FILE, HOLD_SECONDS_DEFAULT, HOLD_SECONDS_MAX } from './constants.ts'

/** Adds `mycelium component`. */
export const addComponents: AddCommand = (program, act) => {
  const group = program.command('component').description('Manage signed components of others')
  const run = lazyActions(act, () => import('./cli-actions.ts'))
  const add = plainCommands(group, act, COMPONENT_COMMANDS)
  add('component.list', {
    isDefault: true,
    table: {
      head: ['NAME', 'VERSION', 'ID', 'ON THIS NODE'],
      rows: ({ components }) =>
        components.map(({ name, version, id, isCandidate, state, message }) => [
          name,
          isCandidate ? `${version} (being tried)` : version,
          id.slice(0, 16),
          message === undefined ? state : `${state}: ${message}`,
        ]),
      none: 'the network has no components: add one with mycelium component add FILE',
    },
  })
  group
    .command('pack')
    .description('Pack a component into a signed file')
    .argument('<source>', `bundled module, or a directory with ${ENTRY_FILE}`)
    .argument('<out>', 'file to write')
    .requiredOption('--key <file>', 'private key from "release key"')
    .requiredOption('--as <version>', 'version, such as 1.0.0')
    .action(run('pack'))
  const adding = group
    .command('add')
    .description(COMPONENT_COMMANDS['component.add'].summary)
    .argument('<file>', 'file from "component pack"')
    .option(
      '--hold-seconds <seconds>',
      'time that it must run on each node that tries it',
      integer(0, HOLD_SECONDS_MAX),
      HOLD_SECONDS_DEFAULT,
    )
  addNodeOptions(adding).action(run('add'))
  add('component.remove', {
    arguments: { name: ['<name>', 'component name'] },
    sentence: (_, { name }) =>
      `${name} is removed. Its records and its directory components/${name} on each node stay.`,
  })
}
