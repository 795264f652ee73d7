/** The actions and the output of `mycelium ceph`. */
import { EXIT_OK, UsageError } from '@mycelium/component'
import {
  type Action,
  type CommandContext,
  type NodeOptions,
  pathsOf,
  readPassword,
  renderTable,
} from '@mycelium/component/cli'
import { KEY } from '../core/cluster.ts'
import { execute } from './commands.ts'
import { describeCluster } from './describe.ts'
import { credentialsIn } from './keyring.ts'

/** The options of all `ceph` subcommands. */
export interface CephOptions extends NodeOptions {
  readonly monitors: string[]
  readonly pool: string
  readonly user?: string
  readonly keyFile?: string
  readonly allow?: string[]
  readonly force?: boolean
}

const at = (typed: CephOptions, { signal }: CommandContext) => ({ paths: pathsOf(typed), signal })

export const ACTIONS = {
  async add(typed, context) {
    const { monitors, pool, allow, keyFile: file } = typed
    if (KEY.test(file ?? '')) throw new UsageError('--key-file takes a path, not the key itself')
    const secret = await readPassword({ what: 'key', flag: '--key-file', file }, context)
    const input = { monitors, pool, allow, ...credentialsIn(secret.reveal(), typed.user) }
    const view = await execute('ceph.add', input, at(typed, context))
    context.result('mycelium.ceph.add/1', view, () => [
      `Ceph is added: ${describeCluster(view)}`,
      context.typed('Use it: mycelium volume create NAME --size 10G --engine ceph'),
    ])
    return EXIT_OK
  },
  async show(typed, context) {
    const view = await execute('ceph.show', {}, at(typed, context))
    const nodes = view.nodes.map(({ node, name = node, state }) =>
      state === 'healthy' ? name : `${name} (${state})`,
    )
    context.result('mycelium.ceph.show/1', view, () =>
      renderTable(
        ['cluster', view.fsid],
        [
          ['state', describeCluster(view)],
          ['monitors', view.monitors.join(', ')],
          ['user', `client.${view.user}`],
          ['allowed', ['full nodes', ...view.allow].join(', ')],
          ['usable on', nodes.join(', ') || 'no node'],
        ],
      ),
    )
    return EXIT_OK
  },
  async remove(typed, context) {
    await execute('ceph.remove', { force: typed.force }, at(typed, context))
    context.result('mycelium.ceph.remove/1', {}, () => [
      'Ceph is removed from this network. Its key stays valid until you run ceph auth rm.',
      'Its images stay in the pool. If the setting volumeEngine is ceph, unset it.',
    ])
    return EXIT_OK
  },
} satisfies Record<string, Action<CephOptions>>
