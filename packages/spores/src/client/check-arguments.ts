/** Validates the arguments of key-value calls against the limits of the contract. */
import {
  type Compare,
  KEY_BYTES_MAX,
  KeyValueTooLargeError,
  KV_TTL_MS_MAX,
  KV_TTL_MS_MIN,
  type KeyRange,
  type Mutation,
  RANGE_BOUND_BYTES_MAX,
  RANGE_LIMIT_MAX,
  type ReadOptions,
  type Transaction,
  TRANSACTION_BYTES_MAX,
  TRANSACTION_COMPARES_MAX,
  TRANSACTION_MUTATIONS_MAX,
  VALUE_BYTES_MAX,
  type WatchOptions,
} from '@mycelium/interface'
import {
  ABORT_OPTIONS,
  checkFields,
  checkReleasedOptions,
  checkType,
  givenOptions,
  type Shape,
  warnOnce,
} from '@mycelium/interface/arguments'
import type { MembersChange } from '../core/protocol/model.ts'

export const READ_OPTIONS: Shape<ReadOptions> = {
  ...ABORT_OPTIONS,
  consistency: 'string?',
  revision: 'bigint|number?',
  limit: 'number?',
}

const PUT = { type: 'any', key: 'any', value: 'any', leaseId: 'any' } as const
const TRANSACTION: Shape<Transaction> = { compare: 'array', success: 'array', failure: 'array?' }

/** The largest id or revision that can be encoded. */
const UINT64_MAX = 2n ** 64n - 1n

/** A copy of a transaction, with its size as the contract counts it. */
export interface CheckedTransaction {
  readonly transaction: Transaction
  readonly bytes: number
}

/**
 * Validates a key and returns its size in bytes.
 * @throws {RangeError} if it is empty or ill-formed; `ERR_KV_TOO_LARGE` if it is too long
 */
export function checkKey(key: string): number {
  if (key === '') throw new RangeError(`key must not be empty, got ''`)
  return checkText('key', key, KEY_BYTES_MAX)
}

/**
 * Validates a range and returns the size of its key, prefix or bounds. Throws like
 * {@link checkKey}.
 */
export function checkKeyRange(range: KeyRange): number {
  checkType('range', range, 'object')
  if ('key' in range) return checkKey(range.key)
  if ('prefix' in range) return checkText('prefix', range.prefix, KEY_BYTES_MAX)
  const startBytes = checkText('start', range.start, RANGE_BOUND_BYTES_MAX)
  return startBytes + checkText('end', range.end, RANGE_BOUND_BYTES_MAX)
}

/** @throws {RangeError} if the limit or revision is out of range */
export function checkReadOptions(given: ReadOptions): ReadOptions {
  const options = givenOptions('a read', given, READ_OPTIONS)
  const { limit, revision, consistency = 'stale' } = options
  if (!['linearizable', 'stale'].includes(consistency)) {
    warnOnce('MYCELIUM_MISUSE', `consistency must be linearizable or stale, got ${consistency}`)
  }
  if (limit !== undefined && !(Number.isInteger(limit) && limit >= 1 && limit <= RANGE_LIMIT_MAX)) {
    throw new RangeError(`limit must be an integer in 1..${RANGE_LIMIT_MAX}, got ${limit}`)
  }
  if (revision !== undefined) checkNumber('revision', revision, 0n)
  return options
}

/** @throws {RangeError} if the revision is out of range */
export function checkWatchOptions(given: WatchOptions): WatchOptions {
  const options = givenOptions('watch', given, { ...ABORT_OPTIONS, from: 'bigint|number?' })
  const { from } = options
  if (from !== undefined) checkNumber('from', from, 1n)
  return options
}

/** @throws {RangeError} if the TTL is out of range */
export function checkTtl(ttlMs: number): void {
  checkType('ttlMs', ttlMs, 'number')
  if (!(Number.isInteger(ttlMs) && ttlMs >= KV_TTL_MS_MIN && ttlMs <= KV_TTL_MS_MAX)) {
    const bounds = `${KV_TTL_MS_MIN}..${KV_TTL_MS_MAX}`
    throw new RangeError(`ttlMs must be an integer in ${bounds}, got ${ttlMs}`)
  }
}

/** @throws {TypeError} if the change is malformed */
export function checkMembersChange(change: MembersChange): void {
  checkFields('change', change, { type: 'string', node: 'string' })
  if (!['add', 'promote', 'demote', 'remove'].includes(change.type)) {
    throw new TypeError(`type must be add, promote, demote or remove, got ${change.type}`)
  }
}

/** Returns whether the number is in the range of lease ids. */
export function isLeaseId(leaseId: bigint): boolean {
  return leaseId > 0n && leaseId <= UINT64_MAX
}

/**
 * Validates a transaction.
 * @returns a deep copy, so the caller may reuse its values
 * @throws {RangeError} as {@link checkKey} does; `ERR_KV_TOO_LARGE`
 */
export function checkTransaction(transaction: Transaction): CheckedTransaction {
  checkType('transaction', transaction, 'object')
  const { compare, success, failure = [] } = givenOptions('transact', transaction, TRANSACTION)
  checkMax('compares', compare.length, TRANSACTION_COMPARES_MAX)
  checkMax('mutations', success.length, TRANSACTION_MUTATIONS_MAX)
  checkMax('mutations', failure.length, TRANSACTION_MUTATIONS_MAX)
  let bytes = 0
  for (const one of compare) bytes += checkCompare(one)
  for (const one of success) bytes += checkMutation(one)
  for (const one of failure) bytes += checkMutation(one)
  checkMax('transaction', bytes, TRANSACTION_BYTES_MAX)
  return {
    transaction: {
      compare: compare.map(ownCompare),
      success: success.map(ownMutation),
      failure: failure.map(ownMutation),
    },
    bytes,
  }
}

function checkCompare(compare: Compare): number {
  checkType('compare', compare, 'object')
  const keyBytes = checkKey(compare.key)
  if ('value' in compare) return keyBytes + checkValue(compare.value)
  checkNumber('modRevision', compare.modRevision, 0n)
  return keyBytes
}

function checkMutation(mutation: Mutation): number {
  checkFields('mutation', mutation, { type: 'string' })
  switch (mutation.type) {
    case 'put':
      checkReleasedOptions('a put', mutation, PUT)
      if (mutation.leaseId !== undefined) checkNumber('leaseId', mutation.leaseId, 0n)
      return checkKey(mutation.key) + checkValue(mutation.value)
    case 'delete':
      return checkKeyRange(mutation.range)
    default:
      throw new TypeError(`type must be put or delete, got ${(mutation as Mutation).type}`)
  }
}

function checkText(name: string, text: string, bytesMax: number): number {
  checkType(name, text, 'string')
  if (!text.isWellFormed()) {
    throw new RangeError(`${name} must be well-formed text, got ${JSON.stringify(text)}`)
  }
  const bytes = Buffer.byteLength(text)
  checkMax('key', bytes, bytesMax)
  return bytes
}

function checkValue(value: Uint8Array): number {
  // Releases stored an array of bytes correctly.
  if (Array.isArray(value) && value.every((byte) => byte === (byte & 0xff))) {
    warnOnce('MYCELIUM_MISUSE', 'value must be a Uint8Array, got an array')
  } else checkType('value', value, 'bytes')
  checkMax('value', value.length, VALUE_BYTES_MAX)
  return value.length
}

function checkMax(what: KeyValueTooLargeError['what'], got: number, max: number): void {
  if (got > max) throw new KeyValueTooLargeError(what, got, max)
}

function checkNumber(name: string, value: bigint, min: bigint): void {
  checkType(name, value, 'bigint|number')
  if (value < min || value > UINT64_MAX) {
    throw new RangeError(`${name} must be in ${min}n..2^64-1, got ${value}`)
  }
}

/** Copies a comparison, so that later changes by the caller have no effect. */
function ownCompare(compare: Compare): Compare {
  const { key } = compare
  if ('value' in compare) return { key, value: new Uint8Array(compare.value) }
  return { key, modRevision: compare.modRevision }
}

function ownMutation(mutation: Mutation): Mutation {
  if (mutation.type === 'delete') return { type: 'delete', range: { ...mutation.range } }
  const { type, key, leaseId } = mutation
  const value = new Uint8Array(mutation.value)
  return leaseId === undefined ? { type, key, value } : { type, key, value, leaseId }
}
