/** The input and the output of `mycelium ceph`. */
import { UsageError } from '@mycelium/component'
import { type CommandContext, readPassword, renderTable } from '@mycelium/component/cli'
import { KEY } from '../core/cluster.ts'
import type { CephView } from './commands.ts'
import { describeCluster } from './describe.ts'
import { credentialsIn } from './keyring.ts'

/** The options of `ceph add`. */
export interface CephOptions {
  readonly monitors: string[]
  readonly pool: string
  readonly user?: string
  readonly keyFile?: string
  readonly allow?: string[]
}

export async function readCluster(given: CephOptions, context: CommandContext) {
  const { monitors, pool, allow, keyFile: file } = given
  if (KEY.test(file ?? '')) throw new UsageError('--key-file takes a path, not the key itself')
  const secret = await readPassword({ what: 'key', flag: '--key-file', file }, context)
  return { monitors, pool, allow, ...credentialsIn(secret.reveal(), given.user) }
}

export const addedLines = (view: CephView, typed: CommandContext['typed']): string[] => [
  `Ceph is added: ${describeCluster(view)}`,
  typed('Use it: mycelium volume create NAME --size 10G --engine ceph'),
]

export function clusterLines(view: CephView): readonly string[] {
  const nodes = view.nodes.map(({ node, name = node, state }) =>
    state === 'healthy' ? name : `${name} (${state})`,
  )
  return renderTable(
    ['cluster', view.fsid],
    [
      ['state', describeCluster(view)],
      ['monitors', view.monitors.join(', ')],
      ['user', `client.${view.user}`],
      ['allowed', ['full nodes', ...view.allow].join(', ')],
      ['usable on', nodes.join(', ') || 'no node'],
    ],
  )
}
