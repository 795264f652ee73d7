import { clientOf, EXIT_OK, UsageError } from '@mycelium/component'
import {
  type AddCommand,
  addDefaultCommand,
  addNodeOptions,
  type CommandContext,
  type NodeOptions,
  pathsOf,
  readPassword,
  renderTable,
} from '@mycelium/component/cli'
import type { Command } from 'commander'
import { SHARE_COMMANDS, type ShareCommands, type ShareView } from './commands.ts'

interface Options extends NodeOptions {
  readonly user?: string
  readonly passwordFile?: string
  readonly replace?: boolean
}

type Action = (args: readonly string[], options: Options, context: CommandContext) => Promise<void>

const NONE = 'There are no shares. To add one: mycelium share add media nfs://192.168.1.5/media'

const ask = clientOf(SHARE_COMMANDS)
const initOf = (options: Options, { signal }: CommandContext) => ({
  paths: pathsOf(options),
  signal,
})

/** Adds `mycelium share`. */
export const addShare: AddCommand = (program, act) => {
  const share = program.command('share').description('Manage the NFS and SMB shares of projects')
  const define = (name: keyof ShareCommands, command: Command, action: Action): Command =>
    addNodeOptions(command.description(SHARE_COMMANDS[name].summary)).action(
      act(async (options: Options, context) => {
        await action(command.args, options, context)
        return EXIT_OK
      }),
    )
  define('share.list', addDefaultCommand(share, 'list'), list)
  const adding = share
    .command('add')
    .argument('<name>', 'share name')
    .argument('<url>', 'nfs://SERVER/PATH or smb://SERVER/SHARE')
    .option('--user <user>', 'log in to an SMB share as this user (default: guest access)')
    .option('--password-file <file>', "read the user's password from this file (default: prompt)")
    .option('--replace', 'change the URL or the credentials of an existing share')
  define('share.add', adding, add)
  const removing = share.command('remove').alias('rm').argument('<name>', 'share name')
  define('share.remove', removing, remove)
}

const list: Action = async (_, options, context) => {
  const result = await ask('share.list', {}, initOf(options, context))
  const rows = result.shares.map((one) => [one.name, one.url, one.user ?? '', usersOf(one)])
  context.result('mycelium.share.list/1', result, () =>
    rows.length === 0
      ? [context.typed(NONE)]
      : renderTable(['NAME', 'URL', 'USER', 'USED BY'], rows),
  )
}

const add: Action = async ([name = '', url = ''], options, context) => {
  const { user, passwordFile: file, replace } = options
  if (user === undefined && file !== undefined) throw new UsageError('--password-file needs --user')
  const source = { what: 'password', flag: '--password-file', file }
  const login =
    user === undefined
      ? undefined
      : { user, password: (await readPassword(source, context)).reveal() }
  const result = await ask('share.add', { name, url, login, replace }, initOf(options, context))
  const { share } = result
  const next =
    share.usedBy.length > 0
      ? `To apply this, deploy again: ${usersOf(share)}`
      : `To use it for a host path of a Compose file: mycelium deploy --share /mnt/${name}=${name}`
  context.result('mycelium.share.add/1', result, () => [
    `${name} is ${share.url}. A project mounts it from its own LAN address.`,
    context.typed(next),
  ])
}

const remove: Action = async ([name = ''], options, context) => {
  const result = await ask('share.remove', { name }, initOf(options, context))
  context.result('mycelium.share.remove/1', result, () => [
    `${name} is removed. Its data stays on the NAS.`,
  ])
}

const usersOf = ({ usedBy }: ShareView): string => usedBy.map(({ project }) => project).join(', ')
