/** The encoding of changes to key spaces. See `wire.ts`. */
import { type ByteReader, ByteWriter, type TextBounds, WireError } from '@mycelium/raft/core'
import { SPACE_CHANGE_BYTES_MAX, SPACE_TTL_SECONDS_MAX } from '../../constants.ts'
import type { SpaceChange, SpaceCompare, SpaceRange, SpaceStep, SpaceTransaction } from './model.ts'

/** The maximum number of comparisons, and of steps in each branch, of one transaction. */
const SPACE_STEPS_MAX = 128
/** The maximum nesting depth of transactions. */
const SPACE_DEPTH_MAX = 64
export const SPACE_NAME_BOUNDS: TextBounds = { min: 1, max: 64 }
/** A key is limited only by the size of the whole change. */
export const SPACE_KEY_BOUNDS: TextBounds = { max: Number.MAX_SAFE_INTEGER }

const CHANGES = ['transact', 'grant', 'revoke', 'expire', 'compact'] as const
const STEPS = ['get', 'put', 'delete', 'transact'] as const
const TARGETS = ['version', 'createRevision', 'modRevision', 'lease', 'value'] as const
const RELATIONS = ['equal', 'greater', 'less', 'unequal'] as const

export interface AddressedChange {
  readonly space: string
  /** An id by which the requesting node recognizes its change when it applies it. */
  readonly ticket: number
  readonly change: SpaceChange
}

export function writeSigned(writer: ByteWriter, value: bigint): void {
  writer.bigint(BigInt.asUintN(64, value))
}

export function readSigned(reader: ByteReader): bigint {
  return BigInt.asIntN(64, reader.bigint())
}

/**
 * Encodes a change without checking its total size. An operation holds one or more, concatenated.
 *
 * @param writer - is cleared first; the result is a view of it
 * @throws {RangeError} if a field is out of bounds
 */
export function encodeSpaceChange(
  { space, ticket, change }: AddressedChange,
  writer: ByteWriter = new ByteWriter(),
): Uint8Array {
  writer.clear()
  writer.text(space, SPACE_NAME_BOUNDS)
  writer.number(ticket)
  writer.number(CHANGES.indexOf(change.type))
  if (change.type === 'transact') writeTransaction(writer, change, 1)
  else if (change.type === 'compact') writer.number(change.revision)
  else writeSigned(writer, change.lease)
  if (change.type === 'expire') writer.bigint(change.serial)
  if (change.type === 'grant') {
    const { ttlSeconds } = change
    if (ttlSeconds > SPACE_TTL_SECONDS_MAX) {
      throw new RangeError(`ttlSeconds must be at most ${SPACE_TTL_SECONDS_MAX}, got ${ttlSeconds}`)
    }
    writer.number(ttlSeconds)
  }
  return writer.view
}

/** Decodes concatenated changes, whose values are views of the input. */
export function readSpaceChanges(reader: ByteReader, bytes: number): AddressedChange[] {
  const changes: AddressedChange[] = []
  while (reader.at < bytes) {
    const [space, ticket] = [reader.text(SPACE_NAME_BOUNDS), reader.number()]
    changes.push({ space, ticket, change: readChange(reader) })
  }
  return changes
}

function readChange(reader: ByteReader): SpaceChange {
  const type = reader.oneOf(CHANGES)
  switch (type) {
    case 'transact':
      return readTransaction(reader, 1)
    case 'grant':
      return { type, lease: readSigned(reader), ttlSeconds: reader.number(SPACE_TTL_SECONDS_MAX) }
    case 'revoke':
      return { type, lease: readSigned(reader) }
    case 'expire':
      return { type, lease: readSigned(reader), serial: reader.bigint() }
    case 'compact':
      return { type, revision: reader.number() }
  }
}

function writeTransaction(writer: ByteWriter, transaction: SpaceTransaction, depth: number): void {
  if (depth > SPACE_DEPTH_MAX) {
    throw new RangeError(`transaction must be nested at most ${SPACE_DEPTH_MAX} times`)
  }
  writer.list(SPACE_STEPS_MAX, transaction.compare, (compare) => {
    writeRange(writer, compare.range)
    writer.number(RELATIONS.indexOf(compare.is))
    writer.number(TARGETS.indexOf(compare.of))
    if (compare.of === 'value') writer.bytes(compare.to)
    else writeSigned(writer, compare.to)
  })
  for (const steps of [transaction.success, transaction.failure]) {
    writer.list(SPACE_STEPS_MAX, steps, (step) => writeStep(writer, step, depth))
  }
}

function readTransaction(reader: ByteReader, depth: number): SpaceTransaction {
  if (depth > SPACE_DEPTH_MAX) throw new WireError('a transaction is nested too deep')
  const compare = reader.list(SPACE_STEPS_MAX, (): SpaceCompare => {
    const [range, is, of] = [readRange(reader), reader.oneOf(RELATIONS), reader.oneOf(TARGETS)]
    if (of === 'value') return { range, is, of, to: reader.view(SPACE_CHANGE_BYTES_MAX) }
    return { range, is, of, to: readSigned(reader) }
  })
  const success = reader.list(SPACE_STEPS_MAX, () => readStep(reader, depth))
  const failure = reader.list(SPACE_STEPS_MAX, () => readStep(reader, depth))
  return { type: 'transact', compare, success, failure }
}

function writeStep(writer: ByteWriter, step: SpaceStep, depth: number): void {
  writer.number(STEPS.indexOf(step.type))
  switch (step.type) {
    case 'get':
      writeRange(writer, step.range)
      writer.number(step.revision)
      return writer.optional(step.limit, (limit) => writer.number(limit))
    case 'put':
      writer.text(step.key, SPACE_KEY_BOUNDS)
      writer.optional(step.value, (value) => writer.bytes(value))
      return writer.optional(step.lease, (lease) => writeSigned(writer, lease))
    case 'delete':
      return writeRange(writer, step.range)
    case 'transact':
      return writeTransaction(writer, step, depth + 1)
  }
}

function readStep(reader: ByteReader, depth: number): SpaceStep {
  const type = reader.oneOf(STEPS)
  switch (type) {
    case 'get': {
      const [range, revision] = [readRange(reader), reader.number()]
      return { type, range, revision, limit: reader.optional(() => reader.number()) }
    }
    case 'put': {
      const key = reader.text(SPACE_KEY_BOUNDS)
      const value = reader.optional(() => reader.view(SPACE_CHANGE_BYTES_MAX))
      return { type, key, value, lease: reader.optional(() => readSigned(reader)) }
    }
    case 'delete':
      return { type, range: readRange(reader) }
    case 'transact':
      return readTransaction(reader, depth + 1)
  }
}

function writeRange(writer: ByteWriter, { key, end }: SpaceRange): void {
  writer.text(key, SPACE_KEY_BOUNDS)
  writer.optional(end, (one) => writer.text(one, SPACE_KEY_BOUNDS))
}

function readRange(reader: ByteReader): SpaceRange {
  const key = reader.text(SPACE_KEY_BOUNDS)
  return { key, end: reader.optional(() => reader.text(SPACE_KEY_BOUNDS)) }
}
