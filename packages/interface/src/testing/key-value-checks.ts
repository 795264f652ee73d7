import {
  KEY_BYTES_MAX,
  KV_TTL_MS_MAX,
  KV_TTL_MS_MIN,
  RANGE_BOUND_BYTES_MAX,
  RANGE_LIMIT_MAX,
  TRANSACTION_BYTES_MAX,
  TRANSACTION_COMPARES_MAX,
  TRANSACTION_MUTATIONS_MAX,
  VALUE_BYTES_MAX,
} from '../constants.ts'
import { KeyValueTooLargeError } from '../errors.ts'
import type {
  Compare,
  KeyRange,
  Mutation,
  ReadOptions,
  Transaction,
  WatchOptions,
} from '../key-value-state.ts'

/**
 * Validates a key and returns its size.
 * @throws {RangeError} if it is empty or ill-formed; `ERR_KV_TOO_LARGE` if it is too long
 */
export function checkKey(key: string): number {
  if (key === '') throw new RangeError("key must not be empty, got ''")
  return checkText('key', key, KEY_BYTES_MAX)
}

/**
 * Validates a range and returns the size of its key, prefix or bounds. Throws like
 * {@link checkKey}.
 */
export function checkKeyRange(range: KeyRange): number {
  if ('key' in range) return checkKey(range.key)
  if ('prefix' in range) return checkText('prefix', range.prefix, KEY_BYTES_MAX)
  const start = checkText('start', range.start, RANGE_BOUND_BYTES_MAX)
  return start + checkText('end', range.end, RANGE_BOUND_BYTES_MAX)
}

function checkText(name: string, text: string, bytesMax: number): number {
  if (!text.isWellFormed()) {
    throw new RangeError(`${name} must be well-formed text, got ${JSON.stringify(text)}`)
  }
  const bytes = Buffer.byteLength(text)
  if (bytes > bytesMax) throw new KeyValueTooLargeError('key', bytes, bytesMax)
  return bytes
}

/** @throws {RangeError} if the limit or revision is invalid */
export function checkReadOptions({ limit, revision }: ReadOptions): void {
  if (limit !== undefined && !(Number.isInteger(limit) && limit >= 1 && limit <= RANGE_LIMIT_MAX)) {
    throw new RangeError(`limit must be an integer in 1..${RANGE_LIMIT_MAX}, got ${limit}`)
  }
  if (revision !== undefined) checkNotNegative('revision', revision)
}

/** @throws {RangeError} if the revision is invalid */
export function checkWatchOptions({ from }: WatchOptions): void {
  if (from !== undefined && from < 1n) throw new RangeError(`from must be 1n or more, got ${from}`)
}

/** @throws {RangeError} if the TTL is out of range */
export function checkTtl(ttlMs: number): void {
  if (!(Number.isInteger(ttlMs) && ttlMs >= KV_TTL_MS_MIN && ttlMs <= KV_TTL_MS_MAX)) {
    const bounds = `${KV_TTL_MS_MIN}..${KV_TTL_MS_MAX}`
    throw new RangeError(`ttlMs must be an integer in ${bounds}, got ${ttlMs}`)
  }
}

/** Validates a transaction as the contract specifies, and returns it with copies of its values. */
export function checkedTransaction({ compare, success, failure = [] }: Transaction): Transaction {
  checkMax('compares', compare.length, TRANSACTION_COMPARES_MAX)
  checkMax('mutations', success.length, TRANSACTION_MUTATIONS_MAX)
  checkMax('mutations', failure.length, TRANSACTION_MUTATIONS_MAX)
  let bytes = 0
  for (const one of compare) bytes += checkCompare(one)
  for (const one of [...success, ...failure]) bytes += checkMutation(one)
  checkMax('transaction', bytes, TRANSACTION_BYTES_MAX)
  return {
    compare: compare.map(withOwnValue),
    success: success.map(withOwnValue),
    failure: failure.map(withOwnValue),
  }
}

function checkCompare(compare: Compare): number {
  const keyBytes = checkKey(compare.key)
  if ('value' in compare) return keyBytes + checkValue(compare.value)
  checkNotNegative('modRevision', compare.modRevision)
  return keyBytes
}

function checkMutation(mutation: Mutation): number {
  switch (mutation.type) {
    case 'put':
      return checkKey(mutation.key) + checkValue(mutation.value)
    case 'delete':
      return checkKeyRange(mutation.range)
  }
}

function checkValue({ length }: Uint8Array): number {
  checkMax('value', length, VALUE_BYTES_MAX)
  return length
}

function checkMax(what: KeyValueTooLargeError['what'], got: number, max: number): void {
  if (got > max) throw new KeyValueTooLargeError(what, got, max)
}

function checkNotNegative(name: string, revision: bigint): void {
  if (revision < 0n) throw new RangeError(`${name} must be 0n or more, got ${revision}`)
}

function withOwnValue<T extends Compare | Mutation>(part: T): T {
  return 'value' in part ? { ...part, value: part.value.slice() } : part
}
