/**
 * The wire format between dispatchers and workers. Each frame is one CBOR map. Decoding is strict:
 * no indefinite lengths, no tags, no duplicate or unknown keys, and every length is bounded.
 * Encoding is deterministic.
 */
import { FieldReader, STRICT_CBOR } from '@mycelium/interface/bytes'
import { decode, encode } from 'cborg'
import {
  CAPABILITIES_MAX,
  CAPABILITY_NAME_BYTES_MAX,
  MODULE_BYTES_MAX,
  PAYLOAD_BYTES_MAX,
  PROTOCOL_VERSION,
  REASON_CHARS_MAX,
  SLOTS_MAX,
  SPECIALTIES_MAX,
  TIMEOUT_MS_MAX,
} from './constants.ts'
import type { Capability, WorkerAnswer, WorkerOffer } from './core/dispatch-types.ts'
import { TASK_LIMITS, TaskFrameError } from './errors.ts'

/** A frame from a worker to a dispatcher. */
export type WorkerFrame =
  /** Sent once, as the first frame. */
  | { readonly type: 'offer'; readonly offer: WorkerOffer }
  | { readonly type: 'load'; readonly othersCount: number }
  | { readonly type: 'pong'; readonly nonce: number }
  /** Sent once for each task, even a withdrawn one. */
  | { readonly type: 'answer'; readonly assignment: number; readonly answer: WorkerAnswer }

/** A frame from a dispatcher to a worker. */
export type RequesterFrame =
  | { readonly type: 'module'; readonly bytes: Uint8Array }
  | {
      readonly type: 'task'
      readonly assignment: number
      /** The hash of a module that was sent earlier. */
      readonly module: string
      readonly timeoutMs: number
      readonly outputBytesMax: number
      readonly input: Uint8Array
    }
  /** A task by hash. Released workers refuse this frame, so only those that offer it get one. */
  | { readonly type: 'manifest'; readonly assignment: number; readonly manifest: Uint8Array }
  | { readonly type: 'withdraw'; readonly assignment: number }
  | { readonly type: 'ping'; readonly nonce: number }

const HASH = /^[0-9a-f]{64}$/
const FAILURE_CODE = /^ERR_[A-Z][A-Z0-9_]{0,59}$/
const MEMORY_PAGES_MAX = 65_536
/** The maximum UTF-8 size of a failure reason, at four bytes per character. */
const REASON_BYTES_MAX: number = 4 * REASON_CHARS_MAX

export function encodeWorkerFrame(frame: WorkerFrame): Uint8Array {
  switch (frame.type) {
    case 'offer':
      return encode({ ...frame.offer, type: frame.type, version: PROTOCOL_VERSION })
    case 'answer': {
      const { type, ...fields } = frame.answer
      return encode({ ...fields, type, assignment: frame.assignment })
    }
    case 'load':
    case 'pong':
      return encode(frame)
  }
}

export function encodeRequesterFrame(frame: RequesterFrame): Uint8Array {
  return encode(frame)
}

/** @throws {TaskFrameError} `ERR_TASKS_FRAME` */
export function decodeWorkerFrame(body: Uint8Array): WorkerFrame {
  const map = new TaskFields(body)
  const frame = readWorkerFrame(map)
  map.end()
  return frame
}

function readWorkerFrame(map: TaskFields): WorkerFrame {
  const type = map.text('type', 16)
  switch (type) {
    case 'offer':
      return { type, offer: readOffer(map) }
    case 'load':
      return { type, othersCount: map.integer('othersCount', 0) }
    case 'pong':
      return { type, nonce: map.integer('nonce', 0) }
    case 'output': {
      const output = map.bytes('output', PAYLOAD_BYTES_MAX)
      return { type: 'answer', assignment: map.assignment(), answer: { type, output } }
    }
    case 'failure': {
      const code = map.text('code', 64)
      if (!FAILURE_CODE.test(code)) throw new TaskFrameError('code is not an error code')
      const why = map.text('why', REASON_BYTES_MAX)
      return { type: 'answer', assignment: map.assignment(), answer: { type, code, why } }
    }
    case 'limit': {
      const name = map.text('what', 16)
      const what = TASK_LIMITS.find((limit) => limit === name)
      if (what === undefined) throw new TaskFrameError('what is not a known limit')
      const answer = { type, what, got: map.integer('got', 0), max: map.integer('max', 0) } as const
      return { type: 'answer', assignment: map.assignment(), answer }
    }
    default:
      throw new TaskFrameError('its type is unknown')
  }
}

function readOffer(map: TaskFields): WorkerOffer {
  const version = map.integer('version', 1)
  if (version !== PROTOCOL_VERSION) throw new TaskFrameError(`version ${version} is unknown`)
  return {
    slots: map.integer('slots', 1, SLOTS_MAX),
    capabilities: map.list('capabilities', CAPABILITIES_MAX).map(readCapability),
    specialties: map
      .list('specialties', SPECIALTIES_MAX)
      .map((name) => checkText('specialty', name, CAPABILITY_NAME_BYTES_MAX)),
    memoryPagesMax: map.integer('memoryPagesMax', 1, MEMORY_PAGES_MAX),
    inputBytesMax: map.integer('inputBytesMax', 0, PAYLOAD_BYTES_MAX),
    timeoutMsMax: map.integer('timeoutMsMax', 1, TIMEOUT_MS_MAX),
  }
}

function readCapability(value: unknown): Capability {
  const map = new TaskFields(value)
  const name = map.text('name', CAPABILITY_NAME_BYTES_MAX)
  const version = map.integer('version', 0)
  map.end()
  return { name, version }
}

/** @throws {TaskFrameError} `ERR_TASKS_FRAME` */
export function decodeRequesterFrame(body: Uint8Array): RequesterFrame {
  const map = new TaskFields(body)
  const frame = readRequesterFrame(map)
  map.end()
  return frame
}

function readRequesterFrame(map: TaskFields): RequesterFrame {
  const type = map.text('type', 16)
  switch (type) {
    case 'module':
      return { type, bytes: map.bytes('bytes', MODULE_BYTES_MAX) }
    case 'task':
      return {
        type,
        module: map.hash('module'),
        assignment: map.assignment(),
        timeoutMs: map.integer('timeoutMs', 1, TIMEOUT_MS_MAX),
        outputBytesMax: map.integer('outputBytesMax', 0, PAYLOAD_BYTES_MAX),
        input: map.bytes('input', PAYLOAD_BYTES_MAX),
      }
    case 'manifest':
      return {
        type,
        assignment: map.assignment(),
        manifest: map.bytes('manifest', PAYLOAD_BYTES_MAX),
      }
    case 'withdraw':
      return { type, assignment: map.assignment() }
    case 'ping':
      return { type, nonce: map.integer('nonce', 0) }
    default:
      throw new TaskFrameError('its type is unknown')
  }
}

/** Reads and validates the fields of one CBOR map, each once. */
export class TaskFields extends FieldReader {
  /** @throws {TaskFrameError} not exactly one CBOR map */
  constructor(value: unknown) {
    super(value instanceof Uint8Array ? decodeStrictly(value) : value, TaskFrameError)
  }

  text(key: string, bytesMax: number): string {
    return checkText(key, this.take(key), bytesMax)
  }

  /** Reads a SHA-256 in lower-case hex. */
  hash(key: string): string {
    const hash = this.text(key, 64)
    if (!HASH.test(hash)) throw new TaskFrameError(`${key} is not a hash`)
    return hash
  }

  bytes(key: string, lengthMax: number): Uint8Array {
    const value = this.take(key)
    if (!(value instanceof Uint8Array) || value.length > lengthMax) {
      throw new TaskFrameError(`${key} must be at most ${lengthMax} bytes`)
    }
    return value
  }

  map(key: string): TaskFields {
    const value = this.take(key)
    return new TaskFields(value instanceof Map ? value : undefined)
  }

  assignment(): number {
    return this.integer('assignment', 1)
  }

  list(key: string, lengthMax: number): readonly unknown[] {
    const value = this.take(key)
    if (!Array.isArray(value) || value.length > lengthMax) {
      throw new TaskFrameError(`${key} must be a list of at most ${lengthMax}`)
    }
    return value as readonly unknown[]
  }

  /** @throws {TaskFrameError} the map has a field that was not read */
  end(): void {
    if (this.unread.size > 0) throw new TaskFrameError('it has an unknown field')
  }
}

function decodeStrictly(body: Uint8Array): unknown {
  try {
    return decode(body, STRICT_CBOR)
  } catch (cause) {
    throw new TaskFrameError('not strict CBOR', { cause })
  }
}

function checkText(what: string, value: unknown, bytesMax: number): string {
  if (typeof value !== 'string' || value === '') throw new TaskFrameError(`${what} must be a text`)
  if (new TextEncoder().encode(value).length > bytesMax) {
    throw new TaskFrameError(`${what} must have at most ${bytesMax} bytes`)
  }
  return value
}
