import { clientOf, EXIT_OK, UsageError } from '@mycelium/component'
import {
  type AddCommand,
  addNodeOptions,
  type CommandContext,
  type NodeOptions,
  pathsOf,
  plainCommands,
  readPassword,
} from '@mycelium/component/cli'
import { SHARE_COMMANDS, type ShareView } from './commands.ts'

interface Options extends NodeOptions {
  readonly user?: string
  readonly passwordFile?: string
  readonly replace?: boolean
}

const NONE = 'There are no shares. To add one: mycelium share add media nfs://192.168.1.5/media'

/** Adds `mycelium share`. */
export const addShare: AddCommand = (program, act) => {
  const share = program.command('share').description('Manage the NFS and SMB shares of projects')
  const add = plainCommands(share, act, SHARE_COMMANDS)
  add('share.list', {
    isDefault: true,
    table: {
      head: ['NAME', 'URL', 'USER', 'USED BY'],
      rows: ({ shares }) => shares.map((one) => [one.name, one.url, one.user ?? '', usersOf(one)]),
      none: NONE,
    },
  })
  const adding = share
    .command('add')
    .description(SHARE_COMMANDS['share.add'].summary)
    .argument('<name>', 'share name')
    .argument('<url>', 'nfs://SERVER/PATH or smb://SERVER/SHARE')
    .option('--user <user>', 'log in to an SMB share as this user (default: guest access)')
    .option('--password-file <file>', "read the user's password from this file (default: prompt)")
    .option('--replace', 'change the URL or the credentials of an existing share')
  addNodeOptions(adding).action(
    act((options: Options, context) => addOne(adding.args, options, context)),
  )
  add('share.remove', {
    alias: 'rm',
    arguments: { name: ['<name>', 'share name'] },
    sentence: (_, { name }) => `${name} is removed. Its data stays on the NAS.`,
  })
}

async function addOne(
  [name = '', url = '']: readonly string[],
  options: Options,
  context: CommandContext,
): Promise<number> {
  const { user, passwordFile: file, replace } = options
  if (user === undefined && file !== undefined) throw new UsageError('--password-file needs --user')
  const source = { what: 'password', flag: '--password-file', file }
  const login =
    user === undefined
      ? undefined
      : { user, password: (await readPassword(source, context)).reveal() }
  const init = { paths: pathsOf(options), signal: context.signal }
  const result = await clientOf(SHARE_COMMANDS)('share.add', { name, url, login, replace }, init)
  const { share } = result
  const next =
    share.usedBy.length > 0
      ? `To apply this, deploy again: ${usersOf(share)}`
      : `To use it for a host path of a Compose file: mycelium deploy --share /mnt/${name}=${name}`
  context.result('mycelium.share.add/1', result, () => [
    `${name} is ${share.url}. A project mounts it from its own LAN address.`,
    context.typed(next),
  ])
  return EXIT_OK
}

const usersOf = ({ usedBy }: ShareView): string => usedBy.map(({ project }) => project).join(', ')
