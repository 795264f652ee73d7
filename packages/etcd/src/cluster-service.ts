/** What clients ask about the cluster before they use it. None changes its members. */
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
      // As this client has reached it, whatever lies between them.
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
    // What is compacted is free at once.
    '/etcdserverpb.Maintenance/Defragment': unary(Nothing, Nothing, () => ({})),
    // Clients that were given a password go on without it when they hear this.
    '/etcdserverpb.Auth/Authenticate': unary(Nothing, Nothing, () => {
      throw refusal('no-auth')
    }),
  }
}
