/** The Cluster, Maintenance and Auth calls that clients make first. Membership is read-only. */
import { GrpcError, type Methods, unary } from '@mycelium/grpc'
import { ETCD_VERSION } from './constants.ts'
import { AlarmRequest, HeaderOnly, MembersResponse, Nothing, StatusResponse } from './messages.ts'
import { refusal } from './refusals.ts'
import { idOf, type Store } from './store.ts'

/** A node that serves the same key space. */
export interface EtcdMember {
  readonly node: string
  readonly urls: readonly string[]
}

export function clusterService(
  store: Store,
  { self, others }: { readonly self: string; readonly others: () => readonly EtcdMember[] },
): Methods {
  return {
    '/etcdserverpb.Cluster/MemberList': unary(Nothing, MembersResponse, (_, { headers }) => {
      // Report the address that this client used, which works through any proxy or NAT.
      const own = { node: self, urls: [`https://${String(headers[':authority'] ?? headers.host)}`] }
      const members = [own, ...others()].map(({ node, urls }) => {
        return { ID: idOf(node), name: node, clientURLs: urls }
      })
      return { header: store.header(), members }
    }),
    '/etcdserverpb.Maintenance/Status': unary(Nothing, StatusResponse, () => {
      const { leadership, view } = store.space
      return {
        header: store.header(),
        version: ETCD_VERSION,
        dbSize: view.bytes,
        dbSizeInUse: view.bytes,
        leader: leadership.leader && idOf(leadership.leader),
        raftTerm: leadership.term,
        errors: leadership.leader === undefined ? [refusal('no-leader').message] : [],
      }
    }),
    '/etcdserverpb.Maintenance/Alarm': unary(AlarmRequest, HeaderOnly, ({ action }) => {
      if (action === 'ACTIVATE') throw new GrpcError('UNIMPLEMENTED', 'there are no alarms here')
      return { header: store.header() }
    }),
    // This is a no-op, since compaction frees space at once.
    '/etcdserverpb.Maintenance/Defragment': unary(Nothing, Nothing, () => ({})),
    // On this error, clients that were given a password continue without it.
    '/etcdserverpb.Auth/Authenticate': unary(Nothing, Nothing, () => {
      throw refusal('no-auth')
    }),
  }
}
