/** Computes a transaction's edits, or why it is refused, without changing the state. */
import type { Compare, KeyRange, Mutation, NodeId, Transaction } from '@mycelium/interface'
import { equalBytes } from '@mycelium/interface/bytes'
import { REVISION_BYTES_MAX } from '../../constants.ts'
import { compareKeys, isInRange, keyBytesOf } from '../collections/key-order.ts'
import { changeBytes, itemBytes, type KeyEdit, type KeyValueHistory } from './key-value-history.ts'
import type { LeaseId, OperationRefusal } from '../protocol/model.ts'
import type { TtlLeases } from './ttl-leases.ts'

export type TransactionPlan =
  | { readonly type: 'edits'; readonly succeeded: boolean; readonly edits: readonly PlannedEdit[] }
  | { readonly type: 'refused'; readonly why: OperationRefusal }

export interface PlannedEdit extends KeyEdit {
  /** The lease to attach the key to, if any. */
  readonly leaseId?: LeaseId | undefined
}

export interface PlanContext {
  readonly history: KeyValueHistory
  readonly leases: TtlLeases
  readonly quotaBytes: number
  /** The requesting node, or undefined for the leader itself. */
  readonly node: NodeId | undefined
}

export function planTransaction(
  { compare, success, failure = [] }: Transaction,
  context: PlanContext,
): TransactionPlan {
  const succeeded = compare.every((one) => holds(one, context.history))
  const draft = new Draft(context)
  for (const mutation of succeeded ? success : failure) {
    const why = draft.add(mutation)
    if (why !== undefined) return { type: 'refused', why }
  }
  const edits = draft.edits()
  const why = refusal(edits, context)
  return why ? { type: 'refused', why } : { type: 'edits', succeeded, edits }
}

function holds(compare: Compare, history: KeyValueHistory): boolean {
  const found = history.get(compare.key)
  if ('modRevision' in compare) return (found?.modRevision ?? 0n) === compare.modRevision
  return found !== undefined && equalBytes(found.value, compare.value)
}

/** Accumulates mutations in order, each on top of the earlier ones. */
class Draft {
  readonly #history: KeyValueHistory
  readonly #leases: TtlLeases
  readonly #node: NodeId | undefined
  readonly #edits = new Map<string, PlannedEdit>()
  /** The keys that were put. There are at most as many as the transaction has mutations. */
  readonly #putKeys = new Set<string>()
  /** The size of all mutations, including overwritten ones, which bounds their cost. */
  #bytes = 0

  constructor({ history, leases, node }: PlanContext) {
    this.#node = node
    this.#history = history
    this.#leases = leases
  }

  add(mutation: Mutation): OperationRefusal | undefined {
    if (mutation.type === 'put') {
      const why = this.#put(mutation)
      if (why !== undefined) return why
    } else {
      for (const key of this.#keysIn(mutation.range)) {
        this.#delete(key)
        if (this.#bytes > REVISION_BYTES_MAX) break
      }
    }
    return this.#bytes > REVISION_BYTES_MAX ? { code: 'too-large' } : undefined
  }

  #put({ key, value, leaseId }: Extract<Mutation, { type: 'put' }>): OperationRefusal | undefined {
    if (leaseId !== undefined && !this.#leases.has(leaseId)) {
      return { code: 'lease-not-found', leaseId }
    }
    if (leaseId !== undefined && this.#leases.isOfAnother(leaseId, this.#node)) {
      return { code: 'lease-of-another', leaseId }
    }
    const before = this.#edits.get(key)
    // A key that was deleted earlier in this transaction is created anew.
    const isNew =
      before === undefined ? this.#history.valueBytesOf(key) === undefined : isBorn(before)
    const keyBytes = keyBytesOf(key)
    this.#bytes += changeBytes(keyBytes, value)
    this.#edits.set(key, { key, keyBytes, value, isNew, leaseId })
    this.#putKeys.add(key)
    return undefined
  }

  #delete(key: string): void {
    const keyBytes = keyBytesOf(key)
    this.#bytes += changeBytes(keyBytes, undefined)
    this.#edits.set(key, { key, keyBytes, value: undefined, isNew: false, leaseId: undefined })
  }

  *#keysIn(range: KeyRange): Generator<string, void, void> {
    yield* this.#history.keys(range)
    for (const key of this.#putKeys) if (isInRange(range, key)) yield key
  }

  /** Returns the net edits in key order. */
  edits(): PlannedEdit[] {
    const edits: PlannedEdit[] = []
    for (const edit of this.#edits.values()) {
      // Skip a key that did not exist and was put and then deleted.
      if (edit.value !== undefined || this.#history.valueBytesOf(edit.key) !== undefined)
        edits.push(edit)
    }
    return edits.length > 1 ? edits.sort((a, b) => compareKeys(a.key, b.key)) : edits
  }
}

function isBorn({ value, isNew }: PlannedEdit): boolean {
  return value === undefined || isNew
}

/**
 * Returns a refusal if the state would exceed its quota, or a lease's expiry would be too large.
 */
function refusal(
  edits: readonly PlannedEdit[],
  { history, leases, quotaBytes }: PlanContext,
): OperationRefusal | undefined {
  let growth = 0
  const attachedBytes = new Map<LeaseId, number>()
  for (const { key, keyBytes, value, leaseId } of edits) {
    const length = history.valueBytesOf(key)
    growth += value === undefined ? 0 : itemBytes(keyBytes, value)
    growth -= length === undefined ? 0 : itemBytes(keyBytes, { length })
    if (leaseId !== undefined && leases.leaseOf(key) !== leaseId) {
      attachedBytes.set(
        leaseId,
        (attachedBytes.get(leaseId) ?? 0) + changeBytes(keyBytes, undefined),
      )
    }
  }
  for (const [leaseId, bytes] of attachedBytes) {
    if (!leases.hasRoom(leaseId, bytes)) return { code: 'too-large' }
  }
  return growth > 0 && history.stateBytes + growth > quotaBytes ? { code: 'full' } : undefined
}
