import type { ResultOf } from '@mycelium/component'
import type { ETCD_COMMANDS } from './commands.ts'
import { type EtcdContext, SPACES } from './context.ts'
import { othersOf, type UsersServer } from './users-server.ts'

type Status = ResultOf<(typeof ETCD_COMMANDS)['etcd.status']>

/** Describes the key space of users and the nodes that serve it, this node first. */
export function describeEtcd(
  context: EtcdContext,
  server: UsersServer | undefined,
): Omit<Status, 'clients'> {
  const { revision, compactRevision, bytes } = context.keySpace(SPACES.users).view
  const own = server?.urls.length ? [{ node: context.membership.node, urls: server.urls }] : []
  const servers = [...own, ...othersOf(context)].map(({ node, urls }) => ({
    node,
    urls: [...urls],
  }))
  return { servers, revision, compactRevision, bytes }
}
