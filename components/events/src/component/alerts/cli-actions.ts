/** Reads the input of `alert add` and `alert heartbeat`. */
import { UsageError } from '@mycelium/component'
import { type PlainInput, readLogin, readPassword } from '@mycelium/component/cli'
import { unquoted } from '@mycelium/component/core'
import type { ALERT_COMMANDS, Target } from './commands.ts'

type AddAlert = (typeof ALERT_COMMANDS)['alerts.add']

export interface Receiver {
  /** `alert heartbeat` has no such argument. */
  readonly kind?: Target['kind']
  readonly url?: string
  readonly urlFile?: string
  readonly loginFile?: string
  readonly tokenFile?: string
  readonly name?: string
  readonly to?: string
  readonly from?: string
}

export const readReceiver: PlainInput<AddAlert, Receiver> = async (given, { signal }) => {
  const { kind = 'heartbeat', name = kind, url, urlFile, loginFile, tokenFile, to, from } = given
  if (url !== undefined && urlFile !== undefined)
    throw new UsageError('give either a URL or --url-file')
  const read = async (what: string, flag: string, file: string | undefined): Promise<string> =>
    unquoted((await readPassword({ what, flag, file }, { signal })).reveal())
  const target = {
    kind,
    url: url ?? (await read('URL', '--url-file', urlFile)),
    login: loginFile === undefined ? undefined : await readLogin(loginFile, signal),
    token: tokenFile === undefined ? undefined : await read('token', '--token-file', tokenFile),
    to: to?.split(/[\s,;]+/).filter((one) => one !== ''),
    from,
  }
  return { name, target }
}
