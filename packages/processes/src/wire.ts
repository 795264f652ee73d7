/** The messages, requests and responses between nodes, in canonical CBOR. */
import {
  bytes,
  type Codec,
  integer,
  list,
  oneOf,
  optional,
  struct,
  union,
} from '@mycelium/consensus/core'
import { BLOB_BYTES_MAX, CHUNK_BYTES, STDERR, STDOUT, WINDOW_BYTES } from './constants.ts'
import type { Message, OutputChunk, ReplicaStatus, Request, SessionView } from './core/messages.ts'
import {
  COMMAND,
  COUNT,
  EXIT,
  FINDINGS,
  FLAG,
  NAME,
  OFFSETS,
  SENTENCE,
} from './core/stored-format.ts'

const OUTPUT = struct<SessionView['outputs'][number]>({
  stream: COUNT,
  delivered: COUNT,
  offset: COUNT,
  bytes: bytes(0, CHUNK_BYTES),
  isEnded: FLAG,
})

export const MESSAGE: Codec<Message> = union<Message>({
  view: {
    nonce: COUNT,
    session: COUNT,
    run: COUNT,
    leaderTerm: COUNT,
    accepted: COUNT,
    inputLimit: COUNT,
    isInputClosed: FLAG,
    isIdle: FLAG,
    outputs: list(OUTPUT, 2),
    exit: optional(EXIT),
  },
  refused: {
    nonce: COUNT,
    reason: oneOf('exited', 'no-socket', 'full', 'attached', 'not-allowed'),
  },
  gone: { nonce: COUNT, session: COUNT },
  propose: { command: COMMAND },
  sync: { nonce: COUNT, session: COUNT, offsets: OFFSETS },
})

export const REQUEST: Codec<Request> = union<Request>({
  status: {},
  blob: { name: NAME, offset: integer(0, BLOB_BYTES_MAX) },
  tail: { stream: oneOf(STDOUT, STDERR), offset: COUNT },
})

/** The response to `status`. That to `blob` is the bytes themselves, and empty at the end. */
export const STATUS: Codec<ReplicaStatus> = struct<ReplicaStatus>({
  disk: optional(NAME),
  state: oneOf('starting', 'ready', 'failed'),
  message: SENTENCE,
  cause: optional(oneOf('cpu-time', 'no-module')),
  isLeader: FLAG,
  voters: list(NAME, 8),
  memoryBytes: COUNT,
  connectionCount: COUNT,
  position: COUNT,
  snapshotPosition: COUNT,
  exit: optional(EXIT),
  outvoted: FINDINGS,
})

/** The response to `tail`. */
export const TAIL: Codec<OutputChunk> = struct<OutputChunk>({
  offset: COUNT,
  bytes: bytes(0, WINDOW_BYTES),
  isEnded: FLAG,
})
