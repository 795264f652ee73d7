/** The messages and fields of etcd's `rpc.proto` and `kv.proto` that this server supports. */
import {
  bigInt64,
  bool,
  bytes,
  byteString,
  enumeration,
  int64,
  type Kind,
  later,
  type Message,
  message,
  type ReadOf,
  string,
  type WrittenOf,
} from '@mycelium/grpc'

export const Nothing = message({})

const Header = message({
  cluster_id: [1, int64],
  member_id: [2, int64],
  revision: [3, int64],
  raft_term: [4, int64],
})
export type Header = WrittenOf<typeof Header>
export const HeaderOnly = message({ header: [1, Header] })

// ---- keys

const KeyValue = message({
  key: [1, byteString],
  create_revision: [2, int64],
  mod_revision: [3, int64],
  version: [4, int64],
  value: [5, bytes],
  lease: [6, bigInt64],
})
export type KeyValue = WrittenOf<typeof KeyValue>

export const RangeRequest = message({
  key: [1, byteString],
  range_end: [2, byteString],
  limit: [3, int64],
  revision: [4, int64],
  sort_order: [5, enumeration(['NONE', 'ASCEND', 'DESCEND'])],
  sort_target: [6, enumeration(['KEY', 'VERSION', 'CREATE', 'MOD', 'VALUE'])],
  serializable: [7, bool],
  keys_only: [8, bool],
  count_only: [9, bool],
  min_mod_revision: [10, int64],
  max_mod_revision: [11, int64],
  min_create_revision: [12, int64],
  max_create_revision: [13, int64],
})
export type RangeRequest = ReadOf<typeof RangeRequest>
export const RangeResponse = message({
  header: [1, Header],
  kvs: [2, KeyValue, 'repeated'],
  more: [3, bool],
  count: [4, int64],
})
export type RangeResponse = WrittenOf<typeof RangeResponse>

export const PutRequest = message({
  key: [1, byteString],
  value: [2, bytes],
  lease: [3, bigInt64],
  prev_kv: [4, bool],
  ignore_value: [5, bool],
  ignore_lease: [6, bool],
})
export type PutRequest = ReadOf<typeof PutRequest>
export const PutResponse = message({ header: [1, Header], prev_kv: [2, KeyValue] })
export type PutResponse = WrittenOf<typeof PutResponse>

export const DeleteRequest = message({
  key: [1, byteString],
  range_end: [2, byteString],
  prev_kv: [3, bool],
})
export type DeleteRequest = ReadOf<typeof DeleteRequest>
export const DeleteResponse = message({
  header: [1, Header],
  deleted: [2, int64],
  prev_kvs: [3, KeyValue, 'repeated'],
})
export type DeleteResponse = WrittenOf<typeof DeleteResponse>

const Compare = message({
  result: [1, enumeration(['EQUAL', 'GREATER', 'LESS', 'NOT_EQUAL'])],
  target: [2, enumeration(['VERSION', 'CREATE', 'MOD', 'VALUE', 'LEASE'])],
  key: [3, byteString],
  version: [4, bigInt64],
  create_revision: [5, bigInt64],
  mod_revision: [6, bigInt64],
  value: [7, bytes],
  lease: [8, bigInt64],
  range_end: [64, byteString],
})
export type Compare = ReadOf<typeof Compare>

export interface TxnRequest {
  readonly compare: readonly Compare[]
  readonly success: readonly RequestOp[]
  readonly failure: readonly RequestOp[]
}
export interface RequestOp {
  readonly request_range: RangeRequest | undefined
  readonly request_put: PutRequest | undefined
  readonly request_delete_range: DeleteRequest | undefined
  readonly request_txn: TxnRequest | undefined
}
const RequestOp: Kind<RequestOp, never> = message({
  request_range: [1, RangeRequest],
  request_put: [2, PutRequest],
  request_delete_range: [3, DeleteRequest],
  request_txn: [4, later(() => TxnRequest)],
})
export const TxnRequest: Message<TxnRequest, never> = message({
  compare: [1, Compare, 'repeated'],
  success: [2, RequestOp, 'repeated'],
  failure: [3, RequestOp, 'repeated'],
})

export interface TxnResponse {
  readonly header: Header
  readonly succeeded: boolean
  readonly responses: readonly ResponseOp[]
}
export interface ResponseOp {
  readonly response_range?: RangeResponse
  readonly response_put?: PutResponse
  readonly response_delete_range?: DeleteResponse
  readonly response_txn?: TxnResponse
}
const ResponseOp: Kind<unknown, ResponseOp> = message({
  response_range: [1, RangeResponse],
  response_put: [2, PutResponse],
  response_delete_range: [3, DeleteResponse],
  response_txn: [4, later(() => TxnResponse)],
})
export const TxnResponse: Message<unknown, TxnResponse> = message({
  header: [1, Header],
  succeeded: [2, bool],
  responses: [3, ResponseOp, 'repeated'],
})

export const CompactRequest = message({ revision: [1, int64] })

// ---- watches

const WatchCreate = message({
  key: [1, byteString],
  range_end: [2, byteString],
  start_revision: [3, int64],
  progress_notify: [4, bool],
  filters: [5, enumeration(['NOPUT', 'NODELETE']), 'repeated'],
  prev_kv: [6, bool],
  watch_id: [7, bigInt64],
  fragment: [8, bool],
})
export type WatchCreate = ReadOf<typeof WatchCreate>
export const WatchRequest = message({
  create_request: [1, WatchCreate],
  cancel_request: [2, message({ watch_id: [1, bigInt64] })],
  progress_request: [3, Nothing],
})
export type WatchRequest = ReadOf<typeof WatchRequest>

const WatchEvent = message({
  type: [1, enumeration(['PUT', 'DELETE'])],
  kv: [2, KeyValue],
  prev_kv: [3, KeyValue],
})
export type WatchEvent = WrittenOf<typeof WatchEvent>
export const WatchResponse = message({
  header: [1, Header],
  watch_id: [2, bigInt64],
  created: [3, bool],
  canceled: [4, bool],
  compact_revision: [5, int64],
  cancel_reason: [6, string],
  fragment: [7, bool],
  events: [11, WatchEvent, 'repeated'],
})
export type WatchResponse = WrittenOf<typeof WatchResponse>

// ---- leases

export const GrantRequest = message({ TTL: [1, int64], ID: [2, bigInt64] })
/** A request about one lease. Only LeaseTimeToLive has `keys`. */
export const LeaseRequest = message({ ID: [1, bigInt64], keys: [2, bool] })
/** A response about one lease. Only LeaseTimeToLive has `grantedTTL` and `keys`. */
export const LeaseResponse = message({
  header: [1, Header],
  ID: [2, bigInt64],
  TTL: [3, int64],
  grantedTTL: [4, int64],
  keys: [5, byteString, 'repeated'],
})
export const LeasesResponse = message({
  header: [1, Header],
  leases: [2, message({ ID: [1, bigInt64] }), 'repeated'],
})

// ---- the cluster

const Member = message({ ID: [1, int64], name: [2, string], clientURLs: [4, string, 'repeated'] })
export const MembersResponse = message({ header: [1, Header], members: [2, Member, 'repeated'] })

export const AlarmRequest = message({ action: [1, enumeration(['GET', 'ACTIVATE', 'DEACTIVATE'])] })

export const StatusResponse = message({
  header: [1, Header],
  version: [2, string],
  dbSize: [3, int64],
  leader: [4, int64],
  raftTerm: [6, int64],
  errors: [8, string, 'repeated'],
  dbSizeInUse: [9, int64],
})
