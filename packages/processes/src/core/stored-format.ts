/** What replicas store, in canonical CBOR: log entries, the replicated state, and images. */
import {
  bytes,
  type Codec,
  decode,
  encode,
  integer,
  list,
  oneOf,
  optional,
  pair,
  struct,
  text,
  union,
} from '@mycelium/consensus/core'
import type { NodeId } from '@mycelium/interface'
import { ByteReader, ByteWriter } from '@mycelium/raft/core'
import {
  ARGUMENT_CHARS_MAX,
  ARGUMENTS_MAX,
  BLOB_BYTES_MAX,
  CHUNK_BYTES,
  CONNECTIONS_MAX,
  START_FILES_MAX,
  WINDOW_BYTES,
} from '../constants.ts'
import type { Command, LogEntry, ProcessExit } from './log-entry.ts'
import {
  PIPES_REMEMBERED_MAX,
  ProcessState,
  type Session,
  type StateHeader,
} from './process-state.ts'
import type { ProgramInit, ProgramInput } from './program.ts'
import {
  type Checkpoint,
  type Outvoted,
  type StateVotes,
  type Vote,
  VOTES_MAX,
} from './state-votes.ts'

/** The number before each entry, state and image. */
const FORMAT = 1
/** The largest entry, input or header of the state. */
const PART_BYTES_MAX = 2 * WINDOW_BYTES
const SENTENCE_CHARS_MAX = 500

export const COUNT: Codec<number> = integer()
export const FLAG: Codec<boolean> = oneOf(true, false)
export const NAME: Codec<string> = text(128)
export const OFFSETS: Codec<readonly number[]> = list(COUNT, 2)
/** A message for people, which is cut to its limit. */
export const SENTENCE: Codec<string> = {
  ...text(SENTENCE_CHARS_MAX),
  write: (value) => value.slice(0, SENTENCE_CHARS_MAX),
}
// SAFETY: a node id is a string, and only ids that a transport has authenticated are acted on.
const NODE = NAME as Codec<NodeId>
const KIND = oneOf('connection', 'attach', 'pipe')
const CLAIM = { run: COUNT, position: COUNT }
const EXIT_FIELDS = { code: integer(-(2 ** 31)), trap: optional(SENTENCE) }

export const EXIT: Codec<ProcessExit> = struct<ProcessExit>(EXIT_FIELDS)
export const FINDINGS: Codec<readonly Outvoted[]> = list(
  struct<Outvoted>({
    node: NODE,
    run: COUNT,
    atMs: COUNT,
    subject: oneOf('output', 'state', 'exit'),
  }),
  VOTES_MAX,
)

export const COMMAND: Codec<Command> = union<Command>({
  open: { nonce: COUNT, kind: KIND },
  input: {
    session: COUNT,
    offset: COUNT,
    bytes: bytes(0, CHUNK_BYTES),
    isEnded: FLAG,
    delivered: OFFSETS,
  },
  close: { session: COUNT, delivered: OFFSETS },
  piped: { writer: NAME, offset: COUNT, bytes: bytes(0, WINDOW_BYTES), isEnded: FLAG },
  discard: { stream: COUNT, offset: COUNT },
  configure: { generation: COUNT, isPiped: FLAG },
  time: {},
  snapshot: {},
  captured: { ...CLAIM, blob: NAME, sizeBytes: COUNT },
  exited: { ...CLAIM, ...EXIT_FIELDS },
  dissent: { node: NODE, run: COUNT },
})

function versioned<Value>(codec: Codec<Value>): Codec<Value> {
  const both = pair(oneOf(FORMAT), codec)
  return { write: (value) => both.write([FORMAT, value]), read: (cbor) => both.read(cbor)[1] }
}

function mapOf<Key, Value>(
  key: Codec<Key>,
  value: Codec<Value>,
  max: number,
): Codec<Map<Key, Value>> {
  const entries = list(pair(key, value), max)
  return { write: (map) => entries.write([...map]), read: (cbor) => new Map(entries.read(cbor)) }
}

const ENTRY = versioned(struct<LogEntry>({ atMs: COUNT, from: NODE, command: COMMAND }))

export const encodeEntry = (entry: LogEntry): Uint8Array => encode(ENTRY, entry)
export const decodeEntry = (data: Uint8Array): LogEntry => decode(ENTRY, data, PART_BYTES_MAX)

const EVENT = { atMs: COUNT, stream: COUNT }
const INPUT = union<ProgramInput>({
  connect: EVENT,
  data: { ...EVENT, bytes: bytes(0, WINDOW_BYTES) },
  end: EVENT,
  reset: EVENT,
  delivered: { ...EVENT, offset: COUNT },
  time: { atMs: COUNT },
  snapshot: {},
})
const VOTES = list(struct<Vote>({ ...CLAIM, node: NODE, value: NAME }), VOTES_MAX)
const SESSION = struct<Session>({
  id: COUNT,
  node: NODE,
  nonce: COUNT,
  kind: KIND,
  outputs: OFFSETS,
  acceptedBytes: COUNT,
  isEnded: FLAG,
})
const HEADER = versioned(
  struct<StateHeader>({
    generation: COUNT,
    isPiped: FLAG,
    atMs: COUNT,
    nextSession: COUNT,
    stdinBytes: COUNT,
    isStdinEnded: FLAG,
    sessions: mapOf(COUNT, SESSION, CONNECTIONS_MAX + 2),
    delivered: mapOf(COUNT, COUNT, CONNECTIONS_MAX + 2),
    piped: mapOf(NAME, COUNT, PIPES_REMEMBERED_MAX),
    votes: struct<StateVotes>({
      checkpoint: optional(struct<Checkpoint>({ position: COUNT, blob: NAME, sizeBytes: COUNT })),
      pendingPosition: optional(COUNT),
      snapshotVotes: VOTES,
      exit: optional(struct<NonNullable<StateVotes['exit']>>({ ...EXIT_FIELDS, position: COUNT })),
      exitVotes: VOTES,
      outvoted: FINDINGS,
    }),
  }),
)

/**
 * Yields the header and each input with their lengths. The state may change after the first part.
 */
export function* encodeState(state: ProcessState): Iterable<Uint8Array> {
  const writer = new ByteWriter()
  writer.bytes(encode(HEADER, state.header))
  for (const input of state.inputsFrom(state.start)) {
    writer.bytes(encode(INPUT, input))
    if (writer.length < CHUNK_BYTES) continue
    yield writer.view.slice()
    writer.clear()
  }
  yield writer.view
}

/** Reads what {@link encodeState} has written. No bytes mean the first state. */
export function decodeState(data: Uint8Array): ProcessState {
  if (data.length === 0) return new ProcessState()
  const reader = new ByteReader(data, data.length)
  const next = <Value>(codec: Codec<Value>): Value =>
    decode(codec, reader.view(PART_BYTES_MAX), PART_BYTES_MAX)
  const header = next(HEADER)
  const inputs: ProgramInput[] = []
  while (reader.at < data.length) inputs.push(next(INPUT))
  return new ProcessState(header, inputs)
}

/** The large and the secret parts of a process. */
export type Image = Pick<ProgramInit, 'module' | 'files' | 'args' | 'env' | 'seed'>

const WORD = text(ARGUMENT_CHARS_MAX)
const IMAGE_HEADER = versioned(
  struct({
    args: list(WORD, ARGUMENTS_MAX + 1),
    env: list(WORD, ARGUMENTS_MAX),
    seed: bytes(32),
    /** The path of each entry, and whether it is a file. */
    paths: list(pair(WORD, FLAG), START_FILES_MAX),
  }),
)

/** Writes a header, the module and each file with their lengths, so that reading copies nothing. */
export function encodeImage({ module, files, ...rest }: Image): Uint8Array {
  const paths = files.map((file) => [file.path, file.bytes !== undefined] as const)
  const contents = files.flatMap((file) => (file.bytes ? [file.bytes] : []))
  const parts = [encode(IMAGE_HEADER, { ...rest, paths }), module, ...contents]
  const writer = new ByteWriter(parts.reduce((sum, { length }) => sum + length + 8, 0))
  for (const part of parts) writer.bytes(part)
  return writer.view
}

export function decodeImage(data: Uint8Array): Image {
  const reader = new ByteReader(data, BLOB_BYTES_MAX)
  const next = (): Uint8Array => reader.view(BLOB_BYTES_MAX)
  const { paths, ...rest } = decode(IMAGE_HEADER, next(), BLOB_BYTES_MAX)
  const module = next()
  const files = paths.map(([path, isFile]) => (isFile ? { path, bytes: next() } : { path }))
  return { ...rest, module, files }
}
