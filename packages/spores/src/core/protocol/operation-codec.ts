/** The encoding of operations, results, keys and ranges. See `@mycelium/raft/core`. */
import {
  checkRange,
  type Compare,
  KEY_BYTES_MAX,
  type KeyRange,
  type KeyValue,
  KV_TTL_MS_MAX,
  KV_TTL_MS_MIN,
  type Mutation,
  RANGE_BOUND_BYTES_MAX,
  type Transaction,
  TRANSACTION_COMPARES_MAX,
  TRANSACTION_MUTATIONS_MAX,
  VALUE_BYTES_MAX,
} from '@mycelium/interface'
import { ByteReader, type ByteWriter, WireError } from '@mycelium/raft/core'
import { OPERATION_BYTES_MAX, SPACE_CHANGE_BYTES_MAX } from '../../constants.ts'
import { KEY_TTL_MS_MAX } from './extensions.ts'
import type { Operation, OperationRefusal, OperationResult } from './model.ts'
import { checkType } from '@mycelium/interface/arguments'
import { SporesWireError } from '../../errors.ts'

const KEY_BOUNDS = { min: 1, max: KEY_BYTES_MAX } as const
const PREFIX_BOUNDS = { max: KEY_BYTES_MAX } as const
const BOUND_BOUNDS = { max: RANGE_BOUND_BYTES_MAX } as const

/**
 * Decodes with `read`, which must consume all bytes.
 *
 * @throws {SporesWireError} `ERR_SPORES_WIRE`
 */
export function decodeAll<T>(bytes: Uint8Array, max: number, read: (reader: ByteReader) => T): T {
  checkType('bytes', bytes, 'bytes')
  try {
    const reader = new ByteReader(bytes, max)
    const value = read(reader)
    reader.end()
    return value
  } catch (error) {
    if (error instanceof WireError) throw new SporesWireError(error.message, { cause: error })
    throw error
  }
}

// ---- keys and values

export function writeKey(writer: ByteWriter, key: string): void {
  writer.text(key, KEY_BOUNDS)
}

export function readKey(reader: ByteReader): string {
  return reader.text(KEY_BOUNDS)
}

/** @throws {RangeError} if the value is too long */
export function writeValue(writer: ByteWriter, value: Uint8Array): void {
  if (value.length > VALUE_BYTES_MAX) {
    throw new RangeError(`value must have at most ${VALUE_BYTES_MAX} bytes, got ${value.length}`)
  }
  writer.bytes(value)
}

/** Reads a value as a view of the input, without copying. */
export function readValue(reader: ByteReader): Uint8Array {
  return reader.view(VALUE_BYTES_MAX)
}

export function writeItem(writer: ByteWriter, item: KeyValue): void {
  writeKey(writer, item.key)
  writeValue(writer, item.value)
  writer.bigint(item.createRevision)
  writer.bigint(item.modRevision)
}

/** Reads an item, whose value is a view of the input. */
export function readItem(reader: ByteReader): KeyValue {
  const item = {
    key: readKey(reader),
    value: readValue(reader),
    createRevision: reader.bigint(),
    modRevision: reader.bigint(),
  }
  if (item.createRevision < 1n || item.createRevision > item.modRevision) {
    throw new WireError('revisions contradict each other')
  }
  return item
}

const RANGE_KINDS = ['key', 'prefix', 'bounds'] as const

export function writeRange(writer: ByteWriter, range: KeyRange): void {
  if ('key' in range) {
    writer.number(0)
    writeKey(writer, range.key)
  } else if ('prefix' in range) {
    writer.number(1)
    writer.text(range.prefix, PREFIX_BOUNDS)
  } else {
    writer.number(2)
    writer.text(range.start, BOUND_BOUNDS)
    writer.text(range.end, BOUND_BOUNDS)
  }
}

export function readRange(reader: ByteReader): KeyRange {
  switch (reader.oneOf(RANGE_KINDS)) {
    case 'key':
      return { key: readKey(reader) }
    case 'prefix':
      return { prefix: reader.text(PREFIX_BOUNDS) }
    case 'bounds':
      return { start: reader.text(BOUND_BOUNDS), end: reader.text(BOUND_BOUNDS) }
  }
}

// ---- operations

const OPERATIONS = ['transact', 'grant', 'revoke', 'space', 'timed-transact', 'increment'] as const
const MUTATIONS = ['put', 'leased-put', 'delete'] as const

/** @throws {RangeError} if a field is out of bounds */
export function writeOperation(writer: ByteWriter, operation: Operation): void {
  const before = writer.length
  writer.number(OPERATIONS.indexOf(operation.type))
  switch (operation.type) {
    case 'transact':
      writeTransaction(writer, operation.transaction)
      break
    case 'grant':
      if (!(operation.ttlMs >= KV_TTL_MS_MIN && operation.ttlMs <= KV_TTL_MS_MAX)) {
        const bounds = `${KV_TTL_MS_MIN}..${KV_TTL_MS_MAX}`
        throw new RangeError(`ttlMs must be in ${bounds}, got ${operation.ttlMs}`)
      }
      writer.number(operation.ttlMs)
      break
    case 'revoke':
      writer.bigint(operation.leaseId)
      break
    case 'space':
      return writer.bytes(operation.bytes)
    case 'timed-transact':
      writeTransaction(writer, operation.transaction)
      writeKeyTtl(writer, operation.ttlMs)
      writer.number(operation.atMs)
      break
    case 'increment':
      writeKey(writer, operation.key)
      writeInteger(writer, operation.by)
      writer.optional(operation.ttlMs, (ttlMs) => writeKeyTtl(writer, ttlMs))
      writer.number(operation.atMs)
      break
  }
  const bytes = writer.length - before
  if (bytes > OPERATION_BYTES_MAX) {
    throw new RangeError(`operation must have at most ${OPERATION_BYTES_MAX} bytes, got ${bytes}`)
  }
}

/** Reads an operation, whose values are views of the input. */
export function readOperation(reader: ByteReader): Operation {
  const before = reader.at
  const operation = readAnyOperation(reader)
  if (operation.type !== 'space' && reader.at - before > OPERATION_BYTES_MAX) {
    throw new WireError('an operation is too long')
  }
  return operation
}

function readAnyOperation(reader: ByteReader): Operation {
  const type = reader.oneOf(OPERATIONS)
  switch (type) {
    case 'transact':
      return { type, transaction: readTransaction(reader) }
    case 'grant': {
      const ttlMs = reader.number(KV_TTL_MS_MAX)
      if (ttlMs < KV_TTL_MS_MIN) throw new WireError('a time to live is too short')
      return { type, ttlMs }
    }
    case 'revoke':
      return { type, leaseId: reader.bigint() }
    case 'space':
      return { type, bytes: reader.view(SPACE_CHANGE_BYTES_MAX) }
    case 'timed-transact': {
      const transaction = readTransaction(reader)
      return { type, transaction, ttlMs: readKeyTtl(reader), atMs: reader.number() }
    }
    case 'increment': {
      const [key, by] = [readKey(reader), readInteger(reader)]
      const ttlMs = reader.optional(() => readKeyTtl(reader))
      return { type, key, by, ...(ttlMs !== undefined && { ttlMs }), atMs: reader.number() }
    }
  }
}

function writeKeyTtl(writer: ByteWriter, ttlMs: number): void {
  checkRange('ttlMs', ttlMs, [1, KEY_TTL_MS_MAX])
  writer.number(ttlMs - 1)
}

function readKeyTtl(reader: ByteReader): number {
  return reader.number(KEY_TTL_MS_MAX - 1) + 1
}

/** Writes a safe integer as its sign and magnitude. */
function writeInteger(writer: ByteWriter, value: number): void {
  writer.flag(value < 0)
  writer.number(Math.abs(value))
}

function readInteger(reader: ByteReader): number {
  const [isNegative, magnitude] = [reader.flag(), reader.number()]
  if (isNegative && magnitude === 0) throw new WireError('zero has no sign')
  return isNegative ? -magnitude : magnitude
}

function writeTransaction(writer: ByteWriter, { compare, success, failure }: Transaction): void {
  writer.list(TRANSACTION_COMPARES_MAX, compare, (one) => writeCompare(writer, one))
  writer.list(TRANSACTION_MUTATIONS_MAX, success, (one) => writeMutation(writer, one))
  writer.flag(failure !== undefined)
  if (failure === undefined) return
  writer.list(TRANSACTION_MUTATIONS_MAX, failure, (one) => writeMutation(writer, one))
}

function readTransaction(reader: ByteReader): Transaction {
  const mutations = (): readonly Mutation[] =>
    reader.list(TRANSACTION_MUTATIONS_MAX, () => readMutation(reader))
  const compare = reader.list(TRANSACTION_COMPARES_MAX, () => readCompare(reader))
  const success = mutations()
  return reader.flag() ? { compare, success, failure: mutations() } : { compare, success }
}

function writeCompare(writer: ByteWriter, compare: Compare): void {
  writeKey(writer, compare.key)
  writer.flag('value' in compare)
  if ('value' in compare) writeValue(writer, compare.value)
  else writer.bigint(compare.modRevision)
}

function readCompare(reader: ByteReader): Compare {
  const key = readKey(reader)
  return reader.flag() ? { key, value: readValue(reader) } : { key, modRevision: reader.bigint() }
}

function writeMutation(writer: ByteWriter, mutation: Mutation): void {
  if (mutation.type === 'delete') {
    writer.number(2)
    return writeRange(writer, mutation.range)
  }
  const { key, value, leaseId } = mutation
  writer.number(leaseId === undefined ? 0 : 1)
  writeKey(writer, key)
  writeValue(writer, value)
  if (leaseId !== undefined) writer.bigint(leaseId)
}

function readMutation(reader: ByteReader): Mutation {
  const kind = reader.oneOf(MUTATIONS)
  if (kind === 'delete') return { type: 'delete', range: readRange(reader) }
  const [key, value] = [readKey(reader), readValue(reader)]
  if (kind === 'put') return { type: 'put', key, value }
  return { type: 'put', key, value, leaseId: reader.bigint() }
}

// ---- results

const RESULTS = ['transacted', 'granted', 'revoked', 'refused', 'applied', 'incremented'] as const
const REFUSALS = [
  'lease-not-found',
  'full',
  'too-large',
  'leases-full',
  'session-lost',
  'lease-of-another',
  'not-integer',
  'overflow',
] as const

export function writeResult(writer: ByteWriter, result: OperationResult): void {
  writer.number(RESULTS.indexOf(result.type))
  switch (result.type) {
    case 'transacted':
      writer.flag(result.succeeded)
      return writer.bigint(result.revision)
    case 'granted':
      return writer.bigint(result.leaseId)
    case 'incremented':
      writeInteger(writer, result.value)
      return writer.bigint(result.revision)
    case 'revoked':
    case 'applied':
      return
    case 'refused':
      writer.number(REFUSALS.indexOf(result.why.code))
      if ('leaseId' in result.why) writer.bigint(result.why.leaseId)
  }
}

export function readResult(reader: ByteReader): OperationResult {
  const type = reader.oneOf(RESULTS)
  switch (type) {
    case 'transacted':
      return { type, succeeded: reader.flag(), revision: reader.bigint() }
    case 'granted':
      return { type, leaseId: reader.bigint() }
    case 'incremented':
      return { type, value: readInteger(reader), revision: reader.bigint() }
    case 'revoked':
    case 'applied':
      return { type }
    case 'refused':
      return { type, why: readRefusal(reader) }
  }
}

function readRefusal(reader: ByteReader): OperationRefusal {
  const code = reader.oneOf(REFUSALS)
  if (code !== 'lease-not-found' && code !== 'lease-of-another') return { code }
  return { code, leaseId: reader.bigint() }
}
