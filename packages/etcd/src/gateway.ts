/** etcd's JSON gateway: the same API over HTTP/1.1, which Patroni and curl use. */
import type { RequestListener } from 'node:http'
import { answerJson, type Methods } from '@mycelium/grpc'
import { ETCD_VERSION, REQUEST_BYTES_MAX } from './constants.ts'
import type { Store } from './store.ts'

const ROUTES = new Map([
  ['/v3/kv/range', 'KV/Range'],
  ['/v3/kv/put', 'KV/Put'],
  ['/v3/kv/deleterange', 'KV/DeleteRange'],
  ['/v3/kv/txn', 'KV/Txn'],
  ['/v3/kv/compaction', 'KV/Compact'],
  ['/v3/watch', 'Watch/Watch'],
  ['/v3/lease/grant', 'Lease/LeaseGrant'],
  ['/v3/lease/keepalive', 'Lease/LeaseKeepAlive'],
  ['/v3/lease/revoke', 'Lease/LeaseRevoke'],
  ['/v3/lease/timetolive', 'Lease/LeaseTimeToLive'],
  ['/v3/lease/leases', 'Lease/LeaseLeases'],
  ['/v3/kv/lease/revoke', 'Lease/LeaseRevoke'],
  ['/v3/kv/lease/timetolive', 'Lease/LeaseTimeToLive'],
  ['/v3/kv/lease/leases', 'Lease/LeaseLeases'],
  ['/v3/cluster/member/list', 'Cluster/MemberList'],
  ['/v3/maintenance/status', 'Maintenance/Status'],
  ['/v3/maintenance/alarm', 'Maintenance/Alarm'],
  ['/v3/maintenance/defragment', 'Maintenance/Defragment'],
  ['/v3/auth/authenticate', 'Auth/Authenticate'],
])

export function gateway(store: Store, methods: Methods): RequestListener {
  return (request, response) => {
    const [path = ''] = (request.url ?? '').split('?')
    const say = (status: number, what: object): void => {
      response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(what))
    }
    if (path === '/version') {
      say(200, { etcdserver: ETCD_VERSION, etcdcluster: ETCD_VERSION.replace(/\d+$/, '0') })
    } else if (path === '/health') {
      store.catchUp().then(
        () => say(200, { health: 'true' }),
        (error: Error) => say(503, { health: 'false', reason: error.message }),
      )
    } else {
      const name = request.method === 'POST' ? ROUTES.get(path) : undefined
      const method = name === undefined ? undefined : methods[`/etcdserverpb.${name}`]
      void answerJson(method, { request, response }, { requestBytesMax: REQUEST_BYTES_MAX })
    }
  }
}
