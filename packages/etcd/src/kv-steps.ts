/** Converts KV requests to key space steps. Invalid requests throw the same errors as in etcd. */
import {
  isInSpaceRange,
  type SpaceCompare,
  type SpaceRange,
  type SpaceStep,
  type SpaceTransaction,
} from '@mycelium/spores'
import { TXN_OPS_MAX, TXN_WRITES_MAX } from './constants.ts'
import type {
  Compare,
  DeleteRequest,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from './messages.ts'
import { refusal } from './refusals.ts'

const RELATIONS = {
  EQUAL: 'equal',
  GREATER: 'greater',
  LESS: 'less',
  NOT_EQUAL: 'unequal',
} as const

export function rangeOf(request: { readonly key: string; readonly range_end: string }): SpaceRange {
  const { key, range_end: end } = request
  if (key === '') throw refusal('no-key')
  return { key, end: end === '' ? undefined : end === '\0' ? '' : end }
}

/** Clamps a number to a non-negative safe integer. */
export function countOf(number: number): number {
  return Math.min(Math.max(0, number), Number.MAX_SAFE_INTEGER)
}

/** True if a request filters or sorts, so that its limit cannot be applied in key order. */
export function needsFilterOrSort(request: RangeRequest): boolean {
  return (
    request.sort_target !== 'KEY' ||
    request.sort_order === 'DESCEND' ||
    request.min_mod_revision !== 0 ||
    request.max_mod_revision !== 0 ||
    request.min_create_revision !== 0 ||
    request.max_create_revision !== 0
  )
}

export function getOf(request: RangeRequest): SpaceStep {
  const wanted =
    needsFilterOrSort(request) || request.limit <= 0 ? undefined : countOf(request.limit)
  const limit = request.count_only ? 0 : wanted
  return { type: 'get', range: rangeOf(request), revision: countOf(request.revision), limit }
}

export function putOf({ key, value, lease, ignore_value, ignore_lease }: PutRequest): SpaceStep {
  if (key === '') throw refusal('no-key')
  if (ignore_value && value.length > 0) throw refusal('value-given')
  if (ignore_lease && lease !== 0n) throw refusal('lease-given')
  return {
    type: 'put',
    key,
    value: ignore_value ? undefined : value,
    lease: ignore_lease ? undefined : lease,
  }
}

export function deleteOf(request: DeleteRequest): SpaceStep {
  return { type: 'delete', range: rangeOf(request) }
}

export function transactionOf(request: TxnRequest): SpaceTransaction {
  const transaction = nested(request, TXN_OPS_MAX)
  writesOf(transaction)
  return transaction
}

/** @param opsMax - the operations that the enclosing transactions leave for this one */
function nested({ compare, success, failure }: TxnRequest, opsMax: number): SpaceTransaction {
  const left = opsMax - Math.max(compare.length, success.length, failure.length)
  if (left < 0) throw refusal('too-many')
  const stepOf = (op: RequestOp): SpaceStep => {
    if (op.request_range) return getOf(op.request_range)
    if (op.request_put) return putOf(op.request_put)
    if (op.request_delete_range) return deleteOf(op.request_delete_range)
    if (op.request_txn) return nested(op.request_txn, left)
    throw refusal('key-not-found')
  }
  return {
    type: 'transact',
    compare: compare.map(compareOf),
    success: success.map(stepOf),
    failure: failure.map(stepOf),
  }
}

function compareOf(compare: Compare): SpaceCompare {
  const [range, is] = [rangeOf(compare), RELATIONS[compare.result]]
  switch (compare.target) {
    case 'VERSION':
      return { range, is, of: 'version', to: compare.version }
    case 'CREATE':
      return { range, is, of: 'createRevision', to: compare.create_revision }
    case 'MOD':
      return { range, is, of: 'modRevision', to: compare.mod_revision }
    case 'LEASE':
      return { range, is, of: 'lease', to: compare.lease }
    case 'VALUE':
      return { range, is, of: 'value', to: compare.value }
  }
}

type Write = Extract<SpaceStep, { readonly type: 'put' | 'delete' }>

/**
 * Returns all possible writes of a step. Throws if a branch puts a key that it also writes
 * elsewhere.
 */
function writesOf(step: SpaceStep): readonly Write[] {
  if (step.type !== 'transact') return step.type === 'get' ? [] : [step]
  return [step.success, step.failure].flatMap((steps) => {
    const before: Write[] = []
    for (const writes of steps.map(writesOf)) {
      if (before.length + writes.length > TXN_WRITES_MAX) throw refusal('too-many')
      const isTwice = (one: Write): boolean =>
        before.some((other) => overlapsPut(one, other) || overlapsPut(other, one))
      if (writes.some(isTwice)) throw refusal('duplicate')
      before.push(...writes)
    }
    return before
  })
}

function overlapsPut(one: Write, put: Write): boolean {
  if (put.type !== 'put') return false
  if (one.type === 'put') return one.key === put.key
  // etcd does not count an open-ended delete as a duplicate.
  return one.range.end !== '' && isInSpaceRange(one.range, put.key)
}
