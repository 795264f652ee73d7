/** The actions and the output of `mycelium ceph`. */
import { EXIT_OK, UsageError } from '@mycelium/component'
import {
  type Action,
  type NodeOptions,
  pathsOf,
  readPassword,
  renderTable,
} from '@mycelium/component/cli'
import { KEY } from '../core/cluster.ts'
import { type CephView, execute } from './commands.ts'
import { describeCluster } from './describe.ts'
import { credentialsIn } from './keyring.ts'

/** The options of `ceph add`. */
export interface CephOptions extends NodeOptions {
  readonly monitors: string[]
  readonly pool: string
  readonly user?: string
  readonly keyFile?: string
  readonly allow?: string[]
}

export const addCluster: Action<CephOptions> = async (typed, context) => {
  const { monitors, pool, allow, keyFile: file } = typed
  if (KEY.test(file ?? '')) throw new UsageError('--key-file takes a path, not the key itself')
  const secret = await readPassword({ what: 'key', flag: '--key-file', file }, context)
  const input = { monitors, pool, allow, ...credentialsIn(secret.reveal(), typed.user) }
  const view = await execute('ceph.add', input, { paths: pathsOf(typed), signal: context.signal })
  context.result('mycelium.ceph.add/1', view, () => [
    `Ceph is added: ${describeCluster(view)}`,
    context.typed('Use it: mycelium volume create NAME --size 10G --engine ceph'),
  ])
  return EXIT_OK
}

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
