/** Runs `mycelium config show` and `mycelium config validate`. */
import { type CommandAction, findNode, pathsOf, renderTable } from '@mycelium/component/cli'
import { valuesOf } from '../../config/config.ts'
import { checkConfig, configOf, warnOfIgnored } from '../../config/read-config.ts'
import { runCommand } from '../run-command.ts'

export const showConfig: CommandAction<{ readonly effective?: true }> = async (given, context) => {
  const { effective, ...options } = given
  const { signal, result } = context
  const paths = pathsOf(effective ? await findNode(options, context) : options)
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
        hides === undefined ? source : `${source}, hides the network's ${JSON.stringify(hides)}`,
      ]),
    ),
  )
}

export const validateConfig: CommandAction = async (options, { paths, result, note }) => {
  await warnOfIgnored(options, { note })
  const { configFolder } = paths
  const effective = await configOf(paths)
  await checkConfig(effective)
  for (const line of effective.ignored) note(`warning: ${line}`)
  result('mycelium.config.validate/1', { ok: true, folder: configFolder }, () => [
    `the configuration in ${configFolder} is valid`,
  ])
}
