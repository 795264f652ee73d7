import { EXIT_OK, NODE_COMMANDS } from '@mycelium/component'
import {
  type AddCommand,
  addPlaceOptions,
  configGroupOf,
  internalOf,
  type NodeOptions,
  plainCommands,
  printVerbatim,
  serveUntilEnd,
} from '@mycelium/component/cli'
import { Option } from 'commander'
import { LOG_LEVELS } from '../../config/log-levels.ts'
import type { ShowOptions } from './config-actions.ts'

const load = () => import('./config-actions.ts')

/** Adds `mycelium internal try`: the process in which a daemon tries settings or a release. */
export const addTrial: AddCommand = (program, act) => {
  addPlaceOptions(internalOf(program).command('try').exitOverride()).action(
    act(async () => {
      const ended = serveUntilEnd({ isDetached: true })
      await (await import('../../daemon/trial/child.ts')).runTrial(ended)
      return EXIT_OK
    }),
  )
}

/** Adds `mycelium config show|validate` and `mycelium log`. */
export const addConfig: AddCommand = (program, act) => {
  const config = printVerbatim(configGroupOf(program))
  addPlaceOptions(
    config
      .command('show')
      .description('Show the configuration and the source of each value')
      .option('--effective', 'show the values that the running daemon uses, including its flags'),
  ).action(
    act(async (options: ShowOptions, context) => (await load()).showConfig(options, context)),
  )
  addPlaceOptions(
    config.command('validate').description('Check the configuration and print any errors'),
  ).action(
    act(async (options: NodeOptions, context) => (await load()).validateConfig(options, context)),
  )
  const add = plainCommands(program, act, NODE_COMMANDS)
  add('log.level', {
    word: 'log',
    description: "Show or change the daemon's log level",
    options: [new Option('--level <level>', 'set the log level').choices(LOG_LEVELS)],
    schema: 'mycelium.log/1',
    sentence: ({ level }) => `the log level is ${level}`,
  })
}
