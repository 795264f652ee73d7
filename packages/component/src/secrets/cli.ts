import type { AddCommand } from '../cli/context.ts'
import { addDefaultCommand } from '../cli/default-command.ts'
import { addNodeOptions, type NodeOptions, pathsOf } from '../cli/node-options.ts'
import { clientOf } from '../client/client.ts'
import { EXIT_OK } from '../constants.ts'
import { SECRET_COMMANDS } from './commands.ts'

const call = clientOf(SECRET_COMMANDS)

/** Adds `mycelium secrets`. */
export const addSecrets: AddCommand = (program, act) => {
  const group = program.command('secrets').description('Show which secrets revoked nodes know')
  const list = addDefaultCommand(group, 'list').description(SECRET_COMMANDS['secrets.list'].summary)
  addNodeOptions(list).action(
    act(async (options: NodeOptions, { signal, result, typed }) => {
      const { renderSecrets } = await import('./describe.ts')
      const found = await call('secrets.list', {}, { paths: pathsOf(options), signal })
      result('mycelium.secrets.list/1', found, () =>
        renderSecrets(found.secrets).map((line) => typed(line)),
      )
      return EXIT_OK
    }),
  )
  const accept = group
    .command('accept')
    .description(SECRET_COMMANDS['secrets.accept'].summary)
    .argument('[secret...]', 'a secret as listed, or its part before the slash for all such')
    .option('--all', 'accept all, as for a machine whose disk you have erased')
  addNodeOptions(accept).action(
    act(async (options: NodeOptions & { readonly all?: boolean }, { signal, result }) => {
      const input = { ids: accept.args, all: options.all }
      const done = await call('secrets.accept', input, { paths: pathsOf(options), signal })
      result('mycelium.secrets.accept/1', done, () =>
        done.secrets.length > 0
          ? done.secrets.map(({ id }) => `${id} is accepted`)
          : ['There is nothing to accept.'],
      )
      return EXIT_OK
    }),
  )
}
