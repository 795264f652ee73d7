/** The encoding of a replica's responses. See `wire.ts`. */
import { type KeyValue, type NodeId, RANGE_LIMIT_MAX } from '@mycelium/interface'
import { type ByteReader, type ByteWriter, type TextBounds, WireError } from '@mycelium/raft/core'
import {
  CHANGE_BATCHES_MAX,
  CHANGES_MAX,
  GROUP_BYTES_MAX,
  MEMBER_NAME_BYTES_MAX,
  MEMBERS_MAX,
  REASON_BYTES_MAX,
} from '../../constants.ts'
import type {
  ChangeBatch,
  MembersView,
  MemberView,
  PrimaryAnswer,
  PrimaryFailure,
} from './model.ts'
import {
  readItem,
  readKey,
  readResult,
  readValue,
  writeItem,
  writeKey,
  writeResult,
  writeValue,
} from './operation-codec.ts'
import { ownedBytes } from '../collections/owned-bytes.ts'

/** The bounds of a node id or Raft id. */
export const NAME_BOUNDS: TextBounds = { min: 1, max: MEMBER_NAME_BYTES_MAX }
const GROUP_BOUNDS = { max: GROUP_BYTES_MAX } as const
const REASON_BOUNDS = { max: REASON_BYTES_MAX } as const

const ANSWERS = [
  'session',
  'result',
  'range',
  'alive',
  'changes',
  'members',
  'attached',
  'done',
  'failed',
  'space-lease',
] as const

/**
 * Encodes a response.
 * @throws {RangeError} if a field is out of bounds
 */
export function writeAnswer(writer: ByteWriter, answer: PrimaryAnswer): void {
  writer.number(ANSWERS.indexOf(answer.type))
  switch (answer.type) {
    case 'session':
      return writer.number(answer.session)
    case 'result':
      return writeResult(writer, answer.result)
    case 'range':
      writer.list(RANGE_LIMIT_MAX, answer.items, (item) => writeItem(writer, item))
      writer.flag(answer.more)
      return writer.bigint(answer.revision)
    case 'changes':
      writer.list(CHANGE_BATCHES_MAX, answer.batches, (batch) => writeBatch(writer, batch))
      return writer.bigint(answer.next)
    case 'members':
      return writeView(writer, answer.view)
    case 'attached':
      return writer.text(answer.group, GROUP_BOUNDS)
    case 'alive':
    case 'done':
      return
    case 'space-lease':
      return writer.optional(answer.time, ({ ttlSeconds, leftMs }) => {
        writer.number(ttlSeconds)
        writer.number(leftMs)
      })
    case 'failed':
      return writeFailure(writer, answer.why)
  }
}

/**
 * Decodes a response. The caller owns its values.
 * @throws {WireError}
 */
export function readAnswer(reader: ByteReader): PrimaryAnswer {
  const type = reader.oneOf(ANSWERS)
  switch (type) {
    case 'session':
      return { type, session: reader.number() }
    case 'result':
      return { type, result: readResult(reader) }
    case 'range': {
      const items = reader.list(RANGE_LIMIT_MAX, () => {
        const item = readItem(reader)
        return { ...item, value: ownedBytes(item.value) }
      })
      return { type, items, more: reader.flag(), revision: reader.bigint() }
    }
    case 'changes': {
      const batches = reader.list(CHANGE_BATCHES_MAX, () => readBatch(reader))
      return { type, batches, next: reader.bigint() }
    }
    case 'members':
      return { type, view: readView(reader) }
    case 'attached':
      return { type, group: reader.text(GROUP_BOUNDS) }
    case 'alive':
    case 'done':
      return { type }
    case 'space-lease':
      if (!reader.flag()) return { type }
      return { type, time: { ttlSeconds: reader.number(), leftMs: reader.number() } }
    case 'failed':
      return { type, why: readFailure(reader) }
  }
}

// ---- changes

/**
 * Encodes a batch. Each current item was put by the batch's own revision, which is not repeated.
 */
function writeBatch(writer: ByteWriter, { revision, changes }: ChangeBatch): void {
  writer.bigint(revision)
  writer.list(CHANGES_MAX, changes, ({ key, current }) => {
    writeKey(writer, key)
    writer.flag(current !== undefined)
    if (current === undefined) return
    if (current.key !== key || current.modRevision !== revision) {
      throw new RangeError(`current must be what revision ${revision} put at ${key}`)
    }
    writeValue(writer, current.value)
    writer.bigint(current.createRevision)
  })
}

function readBatch(reader: ByteReader): ChangeBatch {
  const revision = reader.bigint()
  const changes = reader.list(CHANGES_MAX, () => {
    const key = readKey(reader)
    return reader.flag() ? { key, current: readCurrent(reader, key, revision) } : { key }
  })
  return { revision, changes }
}

/** Decodes the item that a revision put at a key. The caller owns its value. */
export function readCurrent(reader: ByteReader, key: string, modRevision: bigint): KeyValue {
  const value = ownedBytes(readValue(reader))
  const createRevision = reader.bigint()
  if (createRevision < 1n || createRevision > modRevision) {
    throw new WireError('revisions contradict each other')
  }
  return { key, value, createRevision, modRevision }
}

// ---- members

export function readNode(reader: ByteReader): NodeId {
  return reader.text(NAME_BOUNDS) as NodeId
}

const ROLES = ['leader', 'voter', 'learner'] as const

function writeView(writer: ByteWriter, view: MembersView): void {
  writer.text(view.group, GROUP_BOUNDS)
  writer.number(view.term)
  writer.optional(view.leader, (leader) => writer.text(leader, NAME_BOUNDS))
  writer.list(MEMBERS_MAX, view.members, (member) => writeMember(writer, member))
  writer.number(view.votersWanted)
  writer.bigint(view.revision)
  writer.bigint(view.compactRevision)
  writer.number(view.stateBytes)
  writer.number(view.quotaBytes)
}

function readView(reader: ByteReader): MembersView {
  const group = reader.text(GROUP_BOUNDS)
  const term = reader.number()
  const leader = reader.optional(() => readNode(reader))
  return {
    group,
    term,
    ...(leader !== undefined && { leader }),
    members: reader.list(MEMBERS_MAX, () => readMember(reader)),
    votersWanted: reader.number(MEMBERS_MAX),
    revision: reader.bigint(),
    compactRevision: reader.bigint(),
    stateBytes: reader.number(),
    quotaBytes: reader.number(),
  }
}

function writeMember(writer: ByteWriter, member: MemberView): void {
  writer.text(member.raftId, NAME_BOUNDS)
  writer.text(member.node, NAME_BOUNDS)
  writer.number(ROLES.indexOf(member.role))
  writer.optional(member.isActive, (isActive) => writer.flag(isActive))
  writer.optional(member.lag, (lag) => writer.number(lag))
}

function readMember(reader: ByteReader): MemberView {
  const raftId = reader.text(NAME_BOUNDS)
  const node = readNode(reader)
  const role = reader.oneOf(ROLES)
  const isActive = reader.optional(() => reader.flag())
  const lag = reader.optional(() => reader.number())
  return {
    raftId,
    node,
    role,
    ...(isActive !== undefined && { isActive }),
    ...(lag !== undefined && { lag }),
  }
}

// ---- failures

const FAILURES = [
  'not-leader',
  'unknown',
  'busy',
  'compacted',
  'future-revision',
  'lease-not-found',
  'denied',
  'refused',
] as const

function writeFailure(writer: ByteWriter, why: PrimaryFailure): void {
  writer.number(FAILURES.indexOf(why.code))
  switch (why.code) {
    case 'not-leader':
      return writer.optional(why.leader, (leader) => writer.text(leader, NAME_BOUNDS))
    case 'unknown':
    case 'busy':
      return
    case 'compacted':
      return writer.bigint(why.compactRevision)
    case 'future-revision':
      return writer.bigint(why.revision)
    case 'lease-not-found':
      return writer.bigint(why.leaseId)
    case 'denied':
    case 'refused':
      return writer.text(why.reason, REASON_BOUNDS)
  }
}

function readFailure(reader: ByteReader): PrimaryFailure {
  const code = reader.oneOf(FAILURES)
  switch (code) {
    case 'not-leader': {
      const leader = reader.optional(() => readNode(reader))
      return { code, ...(leader !== undefined && { leader }) }
    }
    case 'unknown':
    case 'busy':
      return { code }
    case 'compacted':
      return { code, compactRevision: reader.bigint() }
    case 'future-revision':
      return { code, revision: reader.bigint() }
    case 'lease-not-found':
      return { code, leaseId: reader.bigint() }
    case 'denied':
    case 'refused':
      return { code, reason: reader.text(REASON_BOUNDS) }
  }
}
