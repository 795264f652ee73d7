/**
 * The encoding of the shared state's commands, requests and responses, in the style of
 * `@mycelium/raft`. Each value has exactly one accepted encoding, and every length is checked
 * before memory is allocated. Kind numbers are never reused: append only.
 */
import { checkRange, type NodeId, RANGE_LIMIT_MAX } from '@mycelium/interface'
import { checkType } from '@mycelium/interface/arguments'
import { type ByteReader, ByteWriter, WireError } from '@mycelium/raft/core'
import {
  GENERATION_MAX,
  MEMBER_NAME_BYTES_MAX,
  MESSAGE_BYTES_MAX,
  POLL_WAIT_MS_MAX,
  REQUESTS_MAX,
  SPACE_CHANGE_BYTES_MAX,
} from './constants.ts'
import { NAME_BOUNDS, readAnswer, readNode, writeAnswer } from './core/protocol/response-codec.ts'
import { QUOTA_BYTES_MAX } from './core/protocol/extensions.ts'
import type { Candidate, Command, PrimaryAnswer, PrimaryRequest } from './core/protocol/model.ts'
import {
  decodeAll,
  readOperation,
  readRange,
  writeOperation,
  writeRange,
} from './core/protocol/operation-codec.ts'
import { readSigned, SPACE_NAME_BOUNDS, writeSigned } from './core/spaces/change-codec.ts'

/** The maximum size of a log entry: the longest operation plus its header. */
const ENTRY_BYTES_MAX = SPACE_CHANGE_BYTES_MAX + MEMBER_NAME_BYTES_MAX + 64

function checkMessage({ length }: ByteWriter): void {
  if (length <= MESSAGE_BYTES_MAX) return
  throw new RangeError(`message must have at most ${MESSAGE_BYTES_MAX} bytes, got ${length}`)
}

// ---- commands

/**
 * The first two are also requests, with the same numbers in both lists. A client's bytes are
 * proposed unchanged, except that its node id is inserted after the kind.
 */
const COMMANDS = [
  'open-session',
  'client',
  'server',
  'compact',
  'restored',
  'open-spaces',
  'open-extensions',
  'set-quota',
  'expire',
] as const
const REQUESTS = [
  'open-session',
  'execute',
  'range',
  'keep-alive',
  'poll',
  'members',
  'attach',
  'change-members',
  'spaces',
  'space-lease',
  'extensions',
] as const

/**
 * Encodes a log entry.
 * @throws {RangeError} if a field is out of bounds
 */
export function encodeCommand(command: Command): Uint8Array {
  const writer = new ByteWriter()
  writer.number(tagOf('command', command, COMMANDS))
  switch (command.type) {
    case 'open-session':
      writer.text(command.node, NAME_BOUNDS)
      break
    case 'client':
      writer.text(command.node, NAME_BOUNDS)
      writeExecution(writer, command)
      break
    case 'server':
      writeOperation(writer, command.operation)
      break
    case 'compact':
      checkType('revision', command.revision, 'bigint')
      writer.bigint(command.revision)
      break
    case 'open-spaces':
    case 'open-extensions':
      break
    case 'set-quota':
      checkRange('quotaBytes', command.quotaBytes, [0, QUOTA_BYTES_MAX])
      writer.number(command.quotaBytes)
      break
    case 'expire':
      writer.number(command.atMs)
      break
    case 'restored':
      if (command.generation > GENERATION_MAX) {
        const got = command.generation
        throw new RangeError(`generation must be at most ${GENERATION_MAX}, got ${got}`)
      }
      writer.number(command.generation)
  }
  return writer.result
}

/** The leader writes a head for each request, and a new buffer would cost more than that. */
const commandHead = new ByteWriter()

/**
 * Turns an encoded request into the bytes that {@link encodeCommand} gives for its command.
 *
 * @param request - the received bytes of an `open-session` or `execute` request
 */
export function commandBytesOf(request: Uint8Array, node: NodeId): Uint8Array {
  commandHead.clear()
  commandHead.number(request[0] as number)
  commandHead.text(node, NAME_BOUNDS)
  const bytes = new Uint8Array(commandHead.length + request.length - 1)
  // The head replaces the first byte of the request.
  bytes.set(request, commandHead.length - 1)
  bytes.set(commandHead.view)
  return bytes
}

/**
 * Decodes a log entry, whose values are views of the input.
 *
 * @throws {SporesWireError} `ERR_SPORES_WIRE`
 */
export function decodeCommand(bytes: Uint8Array): Command {
  return decodeAll(bytes, ENTRY_BYTES_MAX, readCommand)
}

function readCommand(reader: ByteReader): Command {
  const type = reader.oneOf(COMMANDS)
  switch (type) {
    case 'open-session':
      return { type, node: readNode(reader) }
    case 'client':
      return { type, node: readNode(reader), ...readExecution(reader) }
    case 'server':
      return { type, operation: readOperation(reader) }
    case 'compact':
      return { type, revision: reader.bigint() }
    case 'open-spaces':
    case 'open-extensions':
      return { type }
    case 'set-quota':
      return { type, quotaBytes: reader.number(QUOTA_BYTES_MAX) }
    case 'expire':
      return { type, atMs: reader.number() }
    case 'restored':
      return { type, generation: reader.number(GENERATION_MAX) }
  }
}

type Execution = Omit<Extract<PrimaryRequest, { type: 'execute' }>, 'type'>

function writeExecution(writer: ByteWriter, execution: Execution): void {
  const { session, sequence, answeredBelow, operation } = execution
  if (sequence < 1 || answeredBelow < 1 || answeredBelow > sequence) {
    const got = `${answeredBelow}, ${sequence}`
    throw new RangeError(`answeredBelow, sequence must be 1 or more and in order, got ${got}`)
  }
  writer.number(session)
  writer.number(sequence)
  // Encode the difference, which is always small.
  writer.number(sequence - answeredBelow)
  writeOperation(writer, operation)
}

function readExecution(reader: ByteReader): Execution {
  const session = reader.number()
  const sequence = reader.number()
  const open = reader.number()
  if (open >= sequence) throw new WireError('numbers of operations begin with 1')
  return { session, sequence, answeredBelow: sequence - open, operation: readOperation(reader) }
}

// ---- requests

/** A request with its encoded bytes. */
export interface ReceivedRequest {
  readonly request: PrimaryRequest
  /** A view of the message. `commandBytesOf` uses it for `open-session` and `execute`. */
  readonly bytes: Uint8Array
}

/**
 * Encodes a client's requests as one message.
 *
 * @throws {RangeError} if they are too many or too long, or a field is out of bounds
 */
export function encodeRequests(requests: readonly PrimaryRequest[]): Uint8Array {
  const writer = new ByteWriter()
  checkType('requests', requests, 'array')
  writer.list(REQUESTS_MAX, requests, (request) => writeRequest(writer, request))
  checkMessage(writer)
  return writer.result
}

function writeRequest(writer: ByteWriter, request: PrimaryRequest): void {
  writer.number(tagOf('request', request, REQUESTS))
  switch (request.type) {
    case 'open-session':
    case 'members':
      return
    case 'execute':
      return writeExecution(writer, request)
    case 'range': {
      const { range, revision, limit, isLinearizable } = request
      if (!(limit >= 1 && limit <= RANGE_LIMIT_MAX)) {
        throw new RangeError(`limit must be in 1..${RANGE_LIMIT_MAX}, got ${limit}`)
      }
      writeRange(writer, range)
      writer.optional(revision, (one) => writer.bigint(one))
      writer.number(limit)
      return writer.flag(isLinearizable)
    }
    case 'keep-alive':
      return writer.bigint(request.leaseId)
    case 'poll':
      if (!(request.waitMs <= POLL_WAIT_MS_MAX)) {
        throw new RangeError(`waitMs must be at most ${POLL_WAIT_MS_MAX}, got ${request.waitMs}`)
      }
      writeRange(writer, request.range)
      writer.bigint(request.from)
      return writer.number(request.waitMs)
    case 'attach':
      return writeCandidate(writer, request.candidate)
    case 'change-members':
      writer.number(MEMBERS_CHANGES.indexOf(request.change.type))
      return writer.text(request.change.node, NAME_BOUNDS)
    case 'spaces':
    case 'extensions':
      return writer.flag(request.isWanted)
    case 'space-lease':
      writer.text(request.space, SPACE_NAME_BOUNDS)
      writeSigned(writer, request.lease)
      return writer.flag(request.isRenewal)
  }
}

/**
 * Decodes a message of requests, whose values are views of it.
 *
 * @throws {SporesWireError} `ERR_SPORES_WIRE`
 */
export function decodeRequests(message: Uint8Array): readonly ReceivedRequest[] {
  return decodeAll(message, MESSAGE_BYTES_MAX, (reader) =>
    reader.list(REQUESTS_MAX, () => {
      const from = reader.at
      const request = readRequest(reader)
      return { request, bytes: message.subarray(from, reader.at) }
    }),
  )
}

function readRequest(reader: ByteReader): PrimaryRequest {
  const type = reader.oneOf(REQUESTS)
  switch (type) {
    case 'open-session':
    case 'members':
      return { type }
    case 'execute':
      return { type, ...readExecution(reader) }
    case 'range': {
      const range = readRange(reader)
      const revision = reader.optional(() => reader.bigint())
      const limit = reader.number(RANGE_LIMIT_MAX)
      if (limit === 0) throw new WireError('a limit is 0')
      const isLinearizable = reader.flag()
      return { type, range, limit, isLinearizable, ...(revision !== undefined && { revision }) }
    }
    case 'keep-alive':
      return { type, leaseId: reader.bigint() }
    case 'poll': {
      const [range, from] = [readRange(reader), reader.bigint()]
      return { type, range, from, waitMs: reader.number(POLL_WAIT_MS_MAX) }
    }
    case 'attach':
      return { type, candidate: readCandidate(reader) }
    case 'change-members': {
      const change = { type: reader.oneOf(MEMBERS_CHANGES), node: readNode(reader) }
      return { type, change }
    }
    case 'spaces':
    case 'extensions':
      return { type, isWanted: reader.flag() }
    case 'space-lease': {
      const [space, lease] = [reader.text(SPACE_NAME_BOUNDS), readSigned(reader)]
      return { type, space, lease, isRenewal: reader.flag() }
    }
  }
}

const MEMBERS_CHANGES = ['add', 'promote', 'demote', 'remove'] as const

function writeCandidate(writer: ByteWriter, candidate: Candidate): void {
  writer.text(candidate.raftId, NAME_BOUNDS)
  writer.flag(candidate.maySteer)
  writer.number(candidate.uptimeMs)
}

function readCandidate(reader: ByteReader): Candidate {
  const raftId = reader.text(NAME_BOUNDS)
  return { raftId, maySteer: reader.flag(), uptimeMs: reader.number() }
}

// ---- responses

/**
 * Encodes the responses to one message, in the order of its requests.
 *
 * @throws {RangeError} if they are too many or too long, or a field is out of bounds
 */
export function encodeAnswers(answers: readonly PrimaryAnswer[]): Uint8Array {
  const writer = new ByteWriter()
  checkType('answers', answers, 'array')
  for (const answer of answers) checkType('answer', answer, 'object')
  writer.list(REQUESTS_MAX, answers, (answer) => writeAnswer(writer, answer))
  checkMessage(writer)
  return writer.result
}

/**
 * Decodes a message of responses. The caller owns their values.
 *
 * @throws {SporesWireError} `ERR_SPORES_WIRE`
 */
export function decodeAnswers(message: Uint8Array): readonly PrimaryAnswer[] {
  return decodeAll(message, MESSAGE_BYTES_MAX, (reader) =>
    reader.list(REQUESTS_MAX, () => readAnswer(reader)),
  )
}

/** Returns the number that stands for the type of `value`. */
function tagOf(name: string, value: { readonly type: string }, types: readonly string[]): number {
  checkType(name, value, 'object')
  const tag = types.indexOf(value.type)
  if (tag < 0) throw new RangeError(`type of ${name} must be one of ${types.join(', ')}`)
  return tag
}
