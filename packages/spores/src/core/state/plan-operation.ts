/** Computes the edits of a store's operation, or why it is refused, without changing the state. */
import type { Revision } from '@mycelium/interface'
import type { OperationRefusal, OperationResult } from '../protocol/model.ts'
import { type PlanContext, type PlannedEdit, planTransaction } from './plan-transaction.ts'
import type { StoreOperation } from '../protocol/extensions.ts'

export type OperationPlan =
  | {
      readonly type: 'edits'
      readonly edits: readonly PlannedEdit[]
      resultAt(revision: Revision): OperationResult
    }
  | { readonly type: 'refused'; readonly why: OperationRefusal }

/** The length of the longest safe integer, with its sign. */
const INTEGER_BYTES_MAX = 17
const INTEGER = /^(?:0|-?[1-9]\d*)$/

/** @param timeMs - the store's time, from which a TTL counts */
export function planStoreOperation(
  operation: StoreOperation,
  context: PlanContext,
  timeMs: number,
): OperationPlan {
  const expiresAt = operation.ttlMs === undefined ? 0 : timeMs + operation.ttlMs
  if (operation.type === 'increment') return planIncrement(operation, context, expiresAt)
  const plan = planTransaction(operation.transaction, context)
  if (plan.type === 'refused') return plan
  const { succeeded } = plan
  return {
    type: 'edits',
    edits: plan.edits.map((edit) => (edit.value === undefined ? edit : { ...edit, expiresAt })),
    resultAt: (revision) => ({ type: 'transacted', succeeded, revision }),
  }
}

/** A key that exists keeps its TTL and its lease. */
function planIncrement(
  { key, by }: Extract<StoreOperation, { type: 'increment' }>,
  context: PlanContext,
  expiresAtIfNew: number,
): OperationPlan {
  const { history, leases } = context
  const before = history.get(key)
  const count = before === undefined ? 0 : integerOf(before.value)
  if (count === undefined) return { type: 'refused', why: { code: 'not-integer' } }
  const sum = count + by
  if (!Number.isSafeInteger(sum)) return { type: 'refused', why: { code: 'overflow' } }
  const value = Uint8Array.from(String(sum), (digit) => digit.charCodeAt(0))
  const leaseId = leases.leaseOf(key)
  const put = { type: 'put', key, value, ...(leaseId !== undefined && { leaseId }) } as const
  const plan = planTransaction({ compare: [], success: [put] }, context)
  if (plan.type === 'refused') return plan
  const expiresAt = before === undefined ? expiresAtIfNew : history.expiryOf(key)
  return {
    type: 'edits',
    edits: plan.edits.map((edit) => ({ ...edit, expiresAt })),
    resultAt: (revision) => ({ type: 'incremented', value: sum, revision }),
  }
}

function integerOf(value: Uint8Array): number | undefined {
  if (value.length > INTEGER_BYTES_MAX) return undefined
  const text = String.fromCharCode(...value)
  return INTEGER.test(text) && Number.isSafeInteger(Number(text)) ? Number(text) : undefined
}
