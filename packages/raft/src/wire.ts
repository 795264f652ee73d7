/**
 * The binary encoding of messages and log records. It uses the codec of `core/bytes.ts`, so each
 * value has exactly one valid encoding. Numbers have at most 53 bits.
 */
import { ByteReader, ByteWriter } from './core/bytes.ts'
import { configOf } from './core/membership.ts'
import { WireError } from './errors.ts'
import type {
  Entry,
  EntryId,
  HardState,
  LogIndex,
  Membership,
  MembershipChange,
  Message,
  MessageType,
  Proposal,
  RaftId,
  SingleChange,
  Snapshot,
} from './core/types.ts'

/** The maximum size of an encoded message or record, including one that holds a snapshot. */
export const WIRE_BYTES_MAX: number = 256 * 2 ** 20
/** The maximum size of a snapshot that is stored in a file, or sent in chunks. */
export const SNAPSHOT_BYTES_MAX: number = 2 * 2 ** 30
/** The maximum length of a member id, in UTF-8 bytes. A `NodeId` takes 64. */
export const ID_BYTES_MAX = 128
/** The maximum number of entries in an append, a record or a forwarded proposal. */
export const ENTRIES_MAX = 1_048_576
/** The maximum number of members in a configuration, and of changes in a proposal. */
export const MEMBERS_MAX = 1_024
/** The maximum size of the `context` of a read or a membership change. */
export const CONTEXT_BYTES_MAX = 1_024

/** The parts of one `Ready` that must be durable. */
export interface LogRecord {
  readonly hardState?: HardState
  readonly snapshot?: Snapshot
  readonly entries: readonly Entry[]
}

/** The message types in the order of their wire numbers, from 1. Only append to this list. */
const MESSAGE_TYPES: readonly MessageType[] = [
  'append',
  'append-response',
  'heartbeat',
  'heartbeat-response',
  'vote',
  'vote-response',
  'pre-vote',
  'pre-vote-response',
  'snapshot',
  'timeout-now',
  'transfer-leader',
  'propose',
  'read-index',
  'read-index-response',
]
const TRANSITIONS = ['auto', 'implicit', 'explicit'] as const
const CHANGES = ['add-voter', 'add-learner', 'remove'] as const

// ---- writing

const NAME_BOUNDS = { min: 1, max: ID_BYTES_MAX } as const

function writeName(writer: ByteWriter, id: RaftId): void {
  writer.text(id, NAME_BOUNDS)
}

function writeId(writer: ByteWriter, { term, index }: EntryId): void {
  writer.number(term)
  writer.number(index)
}

function writeProposal(writer: ByteWriter, proposal: Proposal): void {
  writer.number(proposal.kind === 'normal' ? 0 : 1)
  if (proposal.kind === 'normal') return writer.bytes(proposal.data)
  const { transition, changes, context } = proposal.change
  writer.number(TRANSITIONS.indexOf(transition))
  writer.list(MEMBERS_MAX, changes, ({ type, id }) => {
    writer.number(CHANGES.indexOf(type))
    writeName(writer, id)
  })
  writer.optional(context, (bytes) => writer.bytes(bytes))
}

/** Estimates the encoded size, so that the writer rarely needs to grow. */
function expectedBytes(entries: readonly Entry[]): number {
  const data = entries.reduce((sum, one) => sum + (one.kind === 'normal' ? one.data.length : 64), 0)
  return 256 + 16 * entries.length + data
}

/** Writes entries without their indexes, which are consecutive and follow from the first. */
function writeEntries(writer: ByteWriter, entries: readonly Entry[]): void {
  writer.list(ENTRIES_MAX, entries, (entry) => {
    writer.number(entry.term)
    writeProposal(writer, entry)
  })
}

function writeMembership(writer: ByteWriter, membership: Membership): void {
  const { voters, votersOutgoing, learners, learnersNext, autoLeave } = membership
  for (const ids of [voters, votersOutgoing, learners, learnersNext]) {
    writer.list(MEMBERS_MAX, ids, (id) => writeName(writer, id))
  }
  writer.flag(autoLeave)
}

function writeSnapshot(writer: ByteWriter, { id, membership, data }: Snapshot): void {
  writeId(writer, id)
  writeMembership(writer, membership)
  writer.bytes(data)
}

/**
 * Encodes a message.
 * @throws {RangeError} if a member id is empty, too long or not valid Unicode
 */
export function encodeMessage(message: Message): Uint8Array {
  const writer = new ByteWriter(message.type === 'append' ? expectedBytes(message.entries) : 256)
  writer.number(MESSAGE_TYPES.indexOf(message.type) + 1)
  writeName(writer, message.from)
  writeName(writer, message.to)
  writer.number(message.term)
  writeBody(writer, message)
  // The buffer of an append has little spare room, so a copy would only double the garbage.
  return message.type === 'append' ? writer.view : writer.result
}

function writeBody(writer: ByteWriter, message: Message): void {
  switch (message.type) {
    case 'append':
      writeId(writer, message.previous)
      writer.number(message.commit)
      return writeEntries(writer, message.entries)
    case 'append-response':
      writer.number(message.index)
      return writer.optional(message.rejected, (id) => writeId(writer, id))
    case 'heartbeat':
      writer.number(message.commit)
      return writer.number(message.round)
    case 'heartbeat-response':
      return writer.number(message.round)
    case 'vote':
    case 'pre-vote':
      writeId(writer, message.last)
      return writer.flag(message.isTransfer)
    case 'vote-response':
    case 'pre-vote-response':
      writer.flag(message.isGranted)
      return writeId(writer, message.commit)
    case 'snapshot':
      return writeSnapshot(writer, message.snapshot)
    case 'timeout-now':
      return
    case 'transfer-leader':
      return writeName(writer, message.transferee)
    case 'propose':
      return writer.list(ENTRIES_MAX, message.proposals, (one) => writeProposal(writer, one))
    case 'read-index':
      return writer.bytes(message.context)
    case 'read-index-response':
      writer.bytes(message.context)
      return writer.number(message.index)
  }
}

/**
 * Encodes a record.
 * @throws {RangeError} if a member id is empty, too long or not valid Unicode
 */
export function encodeRecord(record: LogRecord): Uint8Array {
  const writer = new ByteWriter()
  writeRecord(writer, record)
  return writer.result
}

/** Like {@link encodeRecord}, but appends to an existing writer. */
export function writeRecord(writer: ByteWriter, { hardState, snapshot, entries }: LogRecord): void {
  writer.optional(hardState, ({ term, vote, commit }) => {
    writer.number(term)
    writer.optional(vote, (id) => writeName(writer, id))
    writer.number(commit)
  })
  writer.optional(snapshot, (one) => writeSnapshot(writer, one))
  writer.number(entries[0]?.index ?? 0)
  writeEntries(writer, entries)
}

// ---- reading

function readName(reader: ByteReader): RaftId {
  return reader.text(NAME_BOUNDS)
}

function readId(reader: ByteReader): EntryId {
  return { term: reader.number(), index: reader.number() }
}

function readProposal(reader: ByteReader): Proposal {
  if (!reader.flag()) return { kind: 'normal', data: reader.bytes(WIRE_BYTES_MAX) }
  const transition = reader.oneOf(TRANSITIONS)
  const changes = reader.list(MEMBERS_MAX, (): SingleChange => {
    return { type: reader.oneOf(CHANGES), id: readName(reader) }
  })
  const context = reader.optional(() => reader.bytes(CONTEXT_BYTES_MAX))
  const change: MembershipChange = { transition, changes, ...(context && { context }) }
  return { kind: 'change', change }
}

function readEntries(reader: ByteReader, first: LogIndex): readonly Entry[] {
  return reader.list(ENTRIES_MAX, (at): Entry => {
    if (!Number.isSafeInteger(first + at)) throw new WireError('an index is too high')
    return { term: reader.number(), index: first + at, ...readProposal(reader) }
  })
}

function readIds(reader: ByteReader): readonly RaftId[] {
  const ids = reader.list(MEMBERS_MAX, () => readName(reader))
  ids.reduce((before, id) => {
    if (id <= before) throw new WireError('names are not in order')
    return id
  }, '')
  return ids
}

function readMembership(reader: ByteReader): Membership {
  const membership = {
    voters: readIds(reader),
    votersOutgoing: readIds(reader),
    learners: readIds(reader),
    learnersNext: readIds(reader),
    autoLeave: reader.flag(),
  }
  try {
    configOf(membership)
  } catch (cause) {
    throw new WireError('a membership contradicts itself', { cause })
  }
  return membership
}

function readSnapshot(reader: ByteReader): Snapshot {
  const id = readId(reader)
  return { id, membership: readMembership(reader), data: reader.bytes(WIRE_BYTES_MAX) }
}

/**
 * Decodes a message, copying its data.
 * @throws {WireError} `ERR_RAFT_WIRE`
 */
export function decodeMessage(bytes: Uint8Array): Message {
  const reader = new ByteReader(bytes, WIRE_BYTES_MAX)
  const type = MESSAGE_TYPES[reader.number(MESSAGE_TYPES.length) - 1]
  if (type === undefined) throw new WireError('unknown message type')
  const head = { from: readName(reader), to: readName(reader), term: reader.number() }
  const message = { ...head, ...readBody(reader, type) } as Message
  reader.end()
  return message
}

function readBody(reader: ByteReader, type: MessageType): object {
  switch (type) {
    case 'append': {
      const previous = readId(reader)
      const commit = reader.number()
      return { type, previous, commit, entries: readEntries(reader, previous.index + 1) }
    }
    case 'append-response': {
      const index = reader.number()
      const rejected = reader.optional(() => readId(reader))
      return { type, index, ...(rejected && { rejected }) }
    }
    case 'heartbeat':
      return { type, commit: reader.number(), round: reader.number() }
    case 'heartbeat-response':
      return { type, round: reader.number() }
    case 'vote':
    case 'pre-vote':
      return { type, last: readId(reader), isTransfer: reader.flag() }
    case 'vote-response':
    case 'pre-vote-response':
      return { type, isGranted: reader.flag(), commit: readId(reader) }
    case 'snapshot':
      return { type, snapshot: readSnapshot(reader) }
    case 'timeout-now':
      return { type }
    case 'transfer-leader':
      return { type, transferee: readName(reader) }
    case 'propose':
      return { type, proposals: reader.list(ENTRIES_MAX, () => readProposal(reader)) }
    case 'read-index':
      return { type, context: reader.bytes(CONTEXT_BYTES_MAX) }
    case 'read-index-response':
      return { type, context: reader.bytes(CONTEXT_BYTES_MAX), index: reader.number() }
  }
}

/**
 * Decodes a record, copying its data.
 * @throws {WireError} `ERR_RAFT_WIRE`
 */
export function decodeRecord(bytes: Uint8Array): LogRecord {
  const reader = new ByteReader(bytes, WIRE_BYTES_MAX)
  const record = readRecord(reader)
  reader.end()
  return record
}

/** Like {@link decodeRecord}, but continues from an existing reader. */
export function readRecord(reader: ByteReader): LogRecord {
  const hardState = reader.optional((): HardState => {
    return {
      term: reader.number(),
      vote: reader.optional(() => readName(reader)),
      commit: reader.number(),
    }
  })
  const snapshot = reader.optional(() => readSnapshot(reader))
  const first = reader.number()
  const entries = readEntries(reader, first)
  if ((first === 0) !== (entries.length === 0)) throw new WireError('entries have no index')
  return { ...(hardState && { hardState }), ...(snapshot && { snapshot }), entries }
}
