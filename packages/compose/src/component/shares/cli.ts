import { UsageError } from '@mycelium/component'
import {
  type ActionContext,
  type AddCommand,
  plainCommands,
  readPassword,
} from '@mycelium/component/cli'
import { SHARE_COMMANDS, type ShareView } from './commands.ts'

interface NewShare {
  readonly name: string
  readonly url: string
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
  add('share.add', {
    arguments: {
      name: ['<name>', 'share name'],
      url: ['<url>', 'nfs://SERVER/PATH or smb://SERVER/SHARE'],
    },
    options: [
      ['--user <user>', 'log in to an SMB share as this user (default: guest access)'],
      ['--password-file <file>', "read the user's password from this file (default: prompt)"],
      ['--replace', 'change the URL or the credentials of an existing share'],
    ],
    loadInput: async () => readShare,
    lines: ({ share: added }, typed, { name }) => [
      `${name} is ${added.url}. A project mounts it from its own LAN address.`,
      typed(nextStep(name, added)),
    ],
  })
  add('share.remove', {
    alias: 'rm',
    arguments: { name: ['<name>', 'share name'] },
    sentence: (_, { name }) => `${name} is removed. Its data stays on the NAS.`,
  })
}

async function readShare({ user, passwordFile: file, ...share }: NewShare, context: ActionContext) {
  if (user === undefined && file !== undefined) throw new UsageError('--password-file needs --user')
  if (user === undefined) return share
  const password = await readPassword({ what: 'password', flag: '--password-file', file }, context)
  return { ...share, login: { user, password: password.reveal() } }
}

function nextStep(name: string, share: ShareView): string {
  return share.usedBy.length > 0
    ? `To apply this, deploy again: ${usersOf(share)}`
    : `To use it for a host path of a Compose file: mycelium deploy --share /mnt/${name}=${name}`
}

const usersOf = ({ usedBy }: ShareView): string => usedBy.map(({ project }) => project).join(', ')
