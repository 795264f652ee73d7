import { EXIT_OK, NODE_COMMANDS } from '@mycelium/component'
import {
  type AddCommand,
  addPlaceOptions,
  configGroupOf,
  findNode,
  internalOf,
  type NodeOptions,
  pathsOf,
  plainCommands,
  printVerbatim,
  renderTable,
  serveUntilEnd,
} from '@mycelium/component/cli'
import { Option } from 'commander'
import { LOG_LEVELS } from '../../config/log-levels.ts'
import { runCommand } from '../run-command.ts'

interface ShowOptions extends NodeOptions {
  readonly effective?: true
}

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
    act(async ({ effective, ...options }: ShowOptions, context) => {
      const { signal, result } = context
      const paths = pathsOf(effective ? await findNode(options, context) : options)
      const { valuesOf } = await import('../../config/config.ts')
      const { configOf, warnOfIgnored } = await import('../../config/read-config.ts')
      await warnOfIgnored(options, context)
      const values = effective
        ? (await runCommand('config.show', {}, { paths, signal })).values
        : valuesOf(await configOf(paths))
      result('mycelium.config.show/1', { values }, () =>
        renderTable(
          ['KEY', 'VALUE', 'SOURCE'],
          values.map(({ key, value, source, hides }) => [
            key,
            JSON.stringify(value) ?? '',
            hides === undefined
              ? source
              : `${source}, hides the network's ${JSON.stringify(hides)}`,
          ]),
        ),
      )
      return EXIT_OK
    }),
  )
  addPlaceOptions(
    config.command('validate').description('Check the configuration and print any errors'),
  ).action(
    act(async (options: NodeOptions, { result, note }) => {
      const { checkConfig, configOf, warnOfIgnored } = await import('../../config/read-config.ts')
      await warnOfIgnored(options, { note })
      const { configFolder } = pathsOf(options)
      const effective = await configOf(pathsOf(options))
      await checkConfig(effective)
      for (const line of effective.ignored) note(`warning: ${line}`)
      result('mycelium.config.validate/1', { ok: true, folder: configFolder }, () => [
        `the configuration in ${configFolder} is valid`,
      ])
      return EXIT_OK
    }),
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
