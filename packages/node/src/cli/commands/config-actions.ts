/** Runs `mycelium config show` and `mycelium config validate`. */
import { EXIT_OK } from '@mycelium/component'
import {
  type CommandContext,
  findNode,
  type NodeOptions,
  pathsOf,
  renderTable,
} from '@mycelium/component/cli'
import { valuesOf } from '../../config/config.ts'
import { checkConfig, configOf, warnOfIgnored } from '../../config/read-config.ts'
import { runCommand } from '../run-command.ts'

export interface ShowOptions extends NodeOptions {
  readonly effective?: true
}

export async function showConfig(
  { effective, ...options }: ShowOptions,
  context: CommandContext,
): Promise<number> {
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
  return EXIT_OK
}

export async function validateConfig(
  options: NodeOptions,
  { result, note }: CommandContext,
): Promise<number> {
  await warnOfIgnored(options, { note })
  const { configFolder } = pathsOf(options)
  const effective = await configOf(pathsOf(options))
  await checkConfig(effective)
  for (const line of effective.ignored) note(`warning: ${line}`)
  result('mycelium.config.validate/1', { ok: true, folder: configFolder }, () => [
    `the configuration in ${configFolder} is valid`,
  ])
  return EXIT_OK
}
