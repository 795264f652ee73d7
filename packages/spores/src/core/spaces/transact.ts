/** Executes a transaction in a key space, atomically and in one revision. */
import { compareBytes } from '@mycelium/interface/bytes'
import { ownedBytes } from '../collections/owned-bytes.ts'
import type {
  SpaceCompare,
  SpaceItem,
  SpaceOutcome,
  SpaceRefusal,
  SpaceStep,
  SpaceTransaction,
  StepResult,
} from './model.ts'
import { bytesOf, deletionOf, type Space } from './space.ts'

type Leaf = Exclude<SpaceStep, SpaceTransaction>

/** A transaction whose comparisons have been evaluated. */
interface Branch {
  readonly type: 'branch'
  readonly succeeded: boolean
  readonly steps: readonly (Leaf | Branch)[]
}

export interface TransactInit {
  /** The number of bytes by which the space's items may grow. */
  readonly roomBytes: number
  /** False if nobody will read the result. */
  readonly isRead: boolean
}

export function transact(
  space: Space,
  transaction: SpaceTransaction,
  { roomBytes, isRead }: TransactInit,
): SpaceOutcome {
  const leaves: Leaf[] = []
  const branch = choose(space, transaction, leaves)
  return refusalOf(space, leaves, roomBytes) ?? run(space, branch, space.revision + 1, isRead)
}

/** Returns whether a step could change anything, in either branch. */
export function isWriting(step: SpaceStep): boolean {
  if (step.type !== 'transact') return step.type !== 'get'
  return step.success.some(isWriting) || step.failure.some(isWriting)
}

export function resultOf(
  { revision }: Space,
  items: readonly SpaceItem[] = [],
  count: number = items.length,
): StepResult {
  return { revision, items, count, succeeded: true, steps: [] }
}

function choose(space: Space, transaction: SpaceTransaction, leaves: Leaf[]): Branch {
  const succeeded = transaction.compare.every((compare) => holds(space, compare))
  const steps = (succeeded ? transaction.success : transaction.failure).map((step) => {
    if (step.type === 'transact') return choose(space, step, leaves)
    leaves.push(step)
    return step
  })
  return { type: 'branch', succeeded, steps }
}

function holds(space: Space, compare: SpaceCompare): boolean {
  let isEmpty = true
  for (const item of space.items(compare.range)) {
    if (!holdsOf(item, compare)) return false
    isEmpty = false
  }
  return !isEmpty || (compare.of !== 'value' && holdsOf(deletionOf('', 0), compare))
}

function holdsOf(item: Omit<SpaceItem, 'previous'>, compare: SpaceCompare): boolean {
  const order =
    compare.of === 'value'
      ? compareBytes(item.value, compare.to)
      : Number(BigInt(item[compare.of]) - compare.to)
  switch (compare.is) {
    case 'equal':
      return order === 0
    case 'unequal':
      return order !== 0
    case 'greater':
      return order > 0
    case 'less':
      return order < 0
  }
}

function refusalOf(
  space: Space,
  leaves: readonly Leaf[],
  roomBytes: number,
): SpaceRefusal | undefined {
  let growth = 0
  for (const step of leaves) {
    if (step.type !== 'put') continue
    const { key, value, lease } = step
    const before = space.get(key)
    if (before === undefined && (value === undefined || lease === undefined)) return 'key-not-found'
    if (lease !== undefined && lease !== 0n && !space.leases.has(lease)) return 'lease-not-found'
    if (value !== undefined) {
      growth += Math.max(0, bytesOf({ key, value }) - (before ? bytesOf(before) : 0))
    }
  }
  for (const step of leaves) {
    if (step.type !== 'get' || step.revision === 0) continue
    if (step.revision > space.revision) return 'future-revision'
    if (step.revision < space.compactRevision) return 'compacted'
  }
  return growth > Math.max(0, roomBytes) ? 'full' : undefined
}

function run(space: Space, step: Leaf | Branch, modRevision: number, isRead: boolean): StepResult {
  switch (step.type) {
    case 'branch': {
      const steps = step.steps.map((one) => run(space, one, modRevision, isRead))
      return { revision: space.revision, items: [], count: 0, succeeded: step.succeeded, steps }
    }
    case 'get':
      return isRead ? get(space, step) : resultOf(space)
    case 'put': {
      const before = space.get(step.key)
      space.append({
        key: step.key,
        value: step.value ? ownedBytes(step.value) : (before?.value ?? new Uint8Array()),
        createRevision: before?.createRevision ?? modRevision,
        modRevision,
        version: (before?.version ?? 0) + 1,
        lease: step.lease ?? before?.lease ?? 0n,
      })
      return resultOf(space, before ? [before] : [])
    }
    case 'delete': {
      const items = [...space.items(step.range)]
      for (const { key } of items) space.append(deletionOf(key, modRevision))
      return resultOf(space, items)
    }
  }
}

function get(space: Space, step: Leaf & { readonly type: 'get' }): StepResult {
  const { range, revision, limit = Infinity } = step
  const items: SpaceItem[] = []
  let count = 0
  for (const item of space.items(range, revision || space.revision)) {
    if (count++ < limit) items.push(item)
  }
  return resultOf(space, items, count)
}
