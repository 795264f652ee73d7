/** What `alert` does on the command line. */
import { clientOf, EXIT_OK, UsageError } from '@mycelium/component'
import {
  type Action,
  type NodeOptions,
  pathsOf,
  readLogin,
  readPassword,
} from '@mycelium/component/cli'
import { unquoted } from '@mycelium/component/core'
import { ALERT_COMMANDS, type Target } from './commands.ts'

export interface AlertOptions extends NodeOptions {
  /** The arguments of the subcommand. */
  readonly args: readonly string[]
  readonly urlFile?: string
  readonly loginFile?: string
  readonly tokenFile?: string
  readonly name?: string
  readonly to?: string
  readonly from?: string
}

const call = clientOf(ALERT_COMMANDS)

export const add: Action<AlertOptions> = async (options, { signal, result }) => {
  const target = await readTarget(options, signal)
  const { kind } = target
  const { name = kind } = options
  await call('alerts.add', { name, target }, { paths: pathsOf(options), signal })
  result('mycelium.alert.add/1', { name, kind }, () => [
    kind === 'heartbeat'
      ? 'The monitor has answered. It is called every minute while the network has a majority.'
      : `${name} has accepted a test message. It is told when trouble begins and when it ends.`,
  ])
  return EXIT_OK
}

export const heartbeat: Action<AlertOptions> = (options, context) =>
  add({ ...options, args: ['heartbeat', ...options.args] }, context)

async function readTarget(options: AlertOptions, signal: AbortSignal): Promise<Target> {
  // SAFETY: Commander has checked the kind.
  const [kind, url] = options.args as [Target['kind'], string?]
  const { urlFile, loginFile, tokenFile, to, from } = options
  if (url !== undefined && urlFile !== undefined)
    throw new UsageError('give either a URL or --url-file')
  const read = async (what: string, flag: string, file: string | undefined): Promise<string> =>
    unquoted((await readPassword({ what, flag, file }, { signal })).reveal())
  return {
    kind,
    url: url ?? (await read('URL', '--url-file', urlFile)),
    login: loginFile === undefined ? undefined : await readLogin(loginFile, signal),
    token: tokenFile === undefined ? undefined : await read('token', '--token-file', tokenFile),
    to: to?.split(/[\s,;]+/).filter((one) => one !== ''),
    from,
  }
}
