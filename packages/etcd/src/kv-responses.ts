/** Converts the results of key space steps to responses of the KV service. */
import type { SpaceItem, StepResult } from '@mycelium/spores'
import { needsFilterOrSort } from './kv-steps.ts'
import type {
  DeleteRequest,
  DeleteResponse,
  Header,
  KeyValue,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  RequestOp,
  ResponseOp,
  TxnRequest,
  TxnResponse,
} from './messages.ts'

const ORDERS: Record<RangeRequest['sort_target'], (one: SpaceItem, other: SpaceItem) => number> = {
  KEY: (one, other) => (one.key < other.key ? -1 : 1),
  VERSION: (one, other) => one.version - other.version,
  CREATE: (one, other) => one.createRevision - other.createRevision,
  MOD: (one, other) => one.modRevision - other.modRevision,
  VALUE: (one, other) => Buffer.compare(one.value, other.value),
}

export function keyValueOf(item: SpaceItem): KeyValue {
  const { key, createRevision, modRevision, version, value, lease } = item
  return { key, create_revision: createRevision, mod_revision: modRevision, version, value, lease }
}

export function rangeResponse(
  request: RangeRequest,
  { items: read, count }: StepResult,
  header: Header,
): RangeResponse {
  if (request.count_only) return { header, count }
  const all = needsFilterOrSort(request) ? filterAndSort(request, read) : undefined
  const items = all?.slice(0, request.limit > 0 ? request.limit : undefined) ?? read
  const kvs = items.map((item) =>
    request.keys_only ? { ...keyValueOf(item), value: undefined } : keyValueOf(item),
  )
  return { header, kvs, more: items.length < (all?.length ?? count), count }
}

function filterAndSort(request: RangeRequest, items: readonly SpaceItem[]): readonly SpaceItem[] {
  const isWithin = (revision: number, min: number, max: number): boolean =>
    revision >= min && (max === 0 || revision <= max)
  const order = ORDERS[request.sort_target]
  return items
    .filter(
      ({ modRevision, createRevision }) =>
        isWithin(modRevision, request.min_mod_revision, request.max_mod_revision) &&
        isWithin(createRevision, request.min_create_revision, request.max_create_revision),
    )
    .sort(request.sort_order === 'DESCEND' ? (one, other) => order(other, one) : order)
}

export function putResponse(request: PutRequest, result: StepResult, header: Header): PutResponse {
  const [before] = result.items
  return { header, prev_kv: request.prev_kv && before ? keyValueOf(before) : undefined }
}

export function deleteResponse(
  request: DeleteRequest,
  { items, count }: StepResult,
  header: Header,
): DeleteResponse {
  return { header, deleted: count, prev_kvs: request.prev_kv ? items.map(keyValueOf) : undefined }
}

export function txnResponse(
  request: TxnRequest,
  { succeeded, steps }: StepResult,
  header: Header,
): TxnResponse {
  const ops = succeeded ? request.success : request.failure
  return { header, succeeded, responses: ops.map((op, at) => one(op, steps[at] as StepResult)) }
}

function one(op: RequestOp, result: StepResult): ResponseOp {
  const header = { revision: result.revision }
  if (op.request_range) return { response_range: rangeResponse(op.request_range, result, header) }
  if (op.request_put) return { response_put: putResponse(op.request_put, result, header) }
  if (op.request_delete_range) {
    return { response_delete_range: deleteResponse(op.request_delete_range, result, header) }
  }
  return { response_txn: txnResponse(op.request_txn as TxnRequest, result, {}) }
}
