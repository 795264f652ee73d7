/**
 * Keeps clients from changing the keys that only the leader writes, under every policy. The leader
 * applies it before it proposes a transaction, so replicas of all versions apply the same entry.
 */
import {
  type KeyRange,
  type Mutation,
  type Transaction,
  TRANSACTION_MUTATIONS_MAX,
} from '@mycelium/interface'
import { INTERNAL_PREFIXES } from '../../constants.ts'
import { compareKeys, isInRange, startOf } from '../collections/key-order.ts'

/** Sorts after every key, because it is the longest run of the highest code point, and more. */
const AFTER_ALL_KEYS = `${'\u{10ffff}'.repeat(256)}\0`

export function isInternalKey(key: string): boolean {
  return INTERNAL_PREFIXES.some((prefix) => key.startsWith(prefix))
}

/** Returns the reason why a client may not change an internal key. */
export function denialOf(key: string): string {
  return `no client may change ${key}: ${INTERNAL_PREFIXES.join(', ')} are the store's own`
}

/**
 * Returns the transaction that a client may run, or the reason for denying it. A delete of a range
 * that also has other keys leaves out the internal ones. Without one, the result is the argument.
 */
export function spareInternalKeys(transaction: Transaction): Transaction | string {
  const { compare, success, failure = [] } = transaction
  const touching = [...success, ...failure].filter(touchesInternalKeys)
  if (touching.length === 0) return transaction
  const denied = touching.find((one) => spared(one).length === 0)
  if (denied !== undefined) {
    return denialOf(denied.type === 'put' ? denied.key : startOf(denied.range))
  }
  const branches = { success: success.flatMap(spared), failure: failure.flatMap(spared) }
  const count = Math.max(branches.success.length, branches.failure.length)
  if (count <= TRANSACTION_MUTATIONS_MAX) return { compare, ...branches }
  return `split around the store's own keys, the ranges make ${count} mutations, which is too many`
}

function touchesInternalKeys(mutation: Mutation): boolean {
  if (mutation.type === 'put') return isInternalKey(mutation.key)
  const { range } = mutation
  const start = startOf(range)
  if (!isInRange(range, start)) return false
  return isInternalKey(start) || INTERNAL_PREFIXES.some((prefix) => isInRange(range, prefix))
}

/** Returns the parts of a mutation that concern no internal key. */
function spared(mutation: Mutation): Mutation[] {
  if (!touchesInternalKeys(mutation)) return [mutation]
  if (mutation.type === 'put' || 'key' in mutation.range) return []
  const ranges: KeyRange[] = []
  let start = startOf(mutation.range)
  if ('prefix' in mutation.range && isInternalKey(start)) return []
  const end = 'end' in mutation.range ? mutation.range.end : endOf(start)
  for (const prefix of INTERNAL_PREFIXES) {
    if (compareKeys(end, prefix) <= 0) break
    if (compareKeys(start, prefix) < 0) ranges.push({ start, end: prefix })
    if (compareKeys(start, endOf(prefix)) < 0) start = endOf(prefix)
  }
  if (compareKeys(start, end) < 0) ranges.push({ start, end })
  return ranges.map((range) => ({ type: 'delete', range }))
}

/** Returns the first key after those with a prefix, which must be ASCII. */
function endOf(prefix: string): string {
  if (prefix === '') return AFTER_ALL_KEYS
  return prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1)
}
