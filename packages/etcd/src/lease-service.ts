import { randomBytes } from 'node:crypto'
import { type Methods, streaming, unary } from '@mycelium/grpc'
import { TTL_SECONDS_MAX, TTL_SECONDS_MIN } from './constants.ts'
import {
  GrantRequest,
  HeaderOnly,
  LeaseRequest,
  LeaseResponse,
  LeasesResponse,
  Nothing,
} from './messages.ts'
import { refusal, rethrow } from './refusals.ts'
import type { Store } from './store.ts'

/** Returns the methods of etcd's Lease service. */
export function leaseService(store: Store): Methods {
  const { space } = store
  return {
    '/etcdserverpb.Lease/LeaseGrant': unary(GrantRequest, LeaseResponse, async ({ ID, TTL }) => {
      if (TTL > TTL_SECONDS_MAX) throw refusal('ttl-too-large')
      const lease = ID === 0n ? (randomBytes(8).readBigUInt64BE() >> 1n) | 1n : ID
      const ttlSeconds = Math.max(TTL, TTL_SECONDS_MIN)
      const { revision } = await store.execute({ type: 'grant', lease, ttlSeconds })
      return { header: store.header(revision), ID: lease, TTL: ttlSeconds }
    }),
    '/etcdserverpb.Lease/LeaseRevoke': unary(LeaseRequest, HeaderOnly, async ({ ID }) => {
      const { revision } = await store.execute({ type: 'revoke', lease: ID })
      return { header: store.header(revision) }
    }),
    '/etcdserverpb.Lease/LeaseKeepAlive': streaming(LeaseRequest, LeaseResponse, async (call) => {
      for await (const { ID } of call.requests) {
        const time = await space.timeOf(ID, { isRenewal: true }).catch(rethrow)
        call.send({ header: store.header(), ID, TTL: time?.ttlSeconds })
      }
    }),
    '/etcdserverpb.Lease/LeaseTimeToLive': unary(LeaseRequest, LeaseResponse, async (request) => {
      const { ID } = request
      await store.catchUp()
      const time = await space.timeOf(ID, { isRenewal: false }).catch(rethrow)
      const header = store.header()
      if (time === undefined) return { header, ID, TTL: -1 }
      const keys = request.keys ? [...(space.view.leases.get(ID)?.keys ?? [])].sort() : []
      return { header, ID, TTL: Math.floor(time.leftMs / 1_000), grantedTTL: time.ttlSeconds, keys }
    }),
    '/etcdserverpb.Lease/LeaseLeases': unary(Nothing, LeasesResponse, async () => {
      await store.catchUp()
      return { header: store.header(), leases: [...space.view.leases.keys()].map((ID) => ({ ID })) }
    }),
  }
}
