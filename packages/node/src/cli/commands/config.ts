import { NODE_COMMANDS } from '@mycelium/component'
import {
  type AddCommand,
  addPlaceOptions,
  commandAction,
  configGroupOf,
  internalOf,
  lazyActions,
  plainCommands,
  printVerbatim,
  serveUntilEnd,
} from '@mycelium/component/cli'
import { Option } from 'commander'
import { LOG_LEVELS } from '../../config/log-levels.ts'

/** Adds `mycelium internal try`: the process in which a daemon tries settings or a release. */
export const addTrial: AddCommand = (program, act) => {
  addPlaceOptions(internalOf(program).command('try')).action(
    commandAction(act, async () => {
      const ended = serveUntilEnd({ isDetached: true })
      await (await import('../../daemon/trial/child.ts')).runTrial(ended)
    }),
  )
}

/** Adds `mycelium config show|validate` and `mycelium log`. */
export const addConfig: AddCommand = (program, act) => {
  const config = printVerbatim(configGroupOf(program))
  const run = lazyActions(act, () => import('./config-actions.ts'))
  const show = config
    .command('show')
    .description('Show the configuration and the source of each value')
    .option('--effective', 'show the values that the running daemon uses, including its flags')
  addPlaceOptions(show).action(run('showConfig'))
  addPlaceOptions(config.command('validate'))
    .description('Check the configuration and print any errors')
    .action(run('validateConfig'))
  const add = plainCommands(program, act, NODE_COMMANDS)
  add('log.level', {
    word: 'log',
    description: "Show or change the daemon's log level",
    options: [new Option('--level <level>', 'set the log level').choices(LOG_LEVELS)],
    schema: 'mycelium.log/1',
    sentence: ({ level }) => `the log level is ${level}`,
  })
}
