import { PAYLOAD_BYTES_MAX, REQUEST_BYTES_MAX, REQUESTS_MAX } from '../constants.ts'
import {
  COMMAND_FLAGS,
  COMMANDS,
  decodeRequest,
  type ErrorName,
  REQUEST_BYTES,
  type RequestHeader,
} from '../wire.ts'
import type { ByteQueue } from './byte-queue.ts'
import type { Agreement } from './handshake.ts'

/** A decoded request. `refusal` is set if it must not be executed. */
export interface Request extends RequestHeader {
  /** The data of a write. */
  readonly payload: Uint8Array | undefined
  readonly refusal: Refusal | undefined
}

export interface Refusal {
  readonly error: ErrorName
  /** A human-readable explanation. */
  readonly message: string
}

export type RequestAction =
  | { readonly type: 'request'; readonly request: Request }
  /** The client asked to disconnect after the last reply, or violated the protocol (`why`). */
  | { readonly type: 'disconnect'; readonly why: string | undefined }

/** The properties of the export that requests are checked against. */
export interface Target {
  readonly sizeBytes: number
  readonly isReadOnly: boolean
}

const { FUA, NO_HOLE, DF, REQ_ONE, FAST_ZERO } = COMMAND_FLAGS
const CHANGES: ReadonlySet<number> = new Set([COMMANDS.WRITE, COMMANDS.TRIM, COMMANDS.WRITE_ZEROES])
/** The flags that each command accepts. Clients may set `FUA` on any command. */
const FLAGS = new Map<number, number>([
  [COMMANDS.READ, FUA | DF],
  [COMMANDS.WRITE, FUA],
  [COMMANDS.FLUSH, FUA],
  [COMMANDS.TRIM, FUA],
  [COMMANDS.CACHE, FUA],
  [COMMANDS.WRITE_ZEROES, FUA | NO_HOLE | FAST_ZERO],
  [COMMANDS.BLOCK_STATUS, FUA | REQ_ONE],
])

const refusal = (error: ErrorName, message: string): Refusal => ({ error, message })

/** Validates a request, in the order of the protocol specification, and returns any refusal. */
function refusalOf(
  { command, flags, offset, length }: RequestHeader,
  { isStructured, hasAllocation }: Pick<Agreement, 'isStructured' | 'hasAllocation'>,
  { sizeBytes, isReadOnly }: Target,
): Refusal | undefined {
  const known = FLAGS.get(command)
  if (known === undefined) return refusal('EINVAL', `command ${command} is not known`)
  if ((flags & ~known) !== 0 || (!isStructured && (flags & DF) !== 0)) {
    return refusal('EINVAL', `flags ${flags} do not fit command ${command}`)
  }
  if (isReadOnly && CHANGES.has(command)) return refusal('EPERM', 'the export is read-only')
  if (command === COMMANDS.FLUSH) {
    return offset === 0 && length === 0 ? undefined : refusal('EINVAL', 'a flush has no range')
  }
  if (command === COMMANDS.BLOCK_STATUS && !hasAllocation) {
    return refusal('EINVAL', 'no metadata context was chosen')
  }
  if ((command === COMMANDS.READ || command === COMMANDS.WRITE) && length > PAYLOAD_BYTES_MAX) {
    return refusal('EINVAL', `at most ${PAYLOAD_BYTES_MAX} bytes at once`)
  }
  if (length === 0 && command === COMMANDS.BLOCK_STATUS) return refusal('EINVAL', 'no bytes')
  if (offset + length > sizeBytes) {
    const isWrite = command === COMMANDS.WRITE || command === COMMANDS.WRITE_ZEROES
    return refusal(isWrite ? 'ENOSPC' : 'EINVAL', `the export ends at ${sizeBytes}`)
  }
  // A BlockVolume cannot say whether zeroing would be fast.
  if ((flags & FAST_ZERO) !== 0) return refusal('ENOTSUP', 'fast zeroing is not supported')
  return undefined
}

/** Decodes requests from the queue, within the limits on requests and bytes in flight. */
export class Requests {
  readonly #queue: ByteQueue
  readonly #agreement: Agreement
  #count = 0
  #bytes = 0
  #isFull = false
  #header: RequestHeader | undefined
  #refusal: Refusal | undefined
  #payload: Uint8Array | undefined
  /** The number of payload bytes received or skipped so far. */
  #payloadBytes = 0

  constructor(queue: ByteQueue, agreement: Agreement) {
    this.#queue = queue
    this.#agreement = agreement
  }

  /** True if {@link next} stopped at a limit, rather than for lack of bytes. */
  get isFull(): boolean {
    return this.#isFull
  }

  /** True if a request has been read in part. Otherwise the queue begins with the next one. */
  get isInRequest(): boolean {
    return this.#header !== undefined
  }

  /** Returns the next action, or `undefined` until more bytes arrive or replies are sent. */
  next(target: Target): RequestAction | undefined {
    this.#isFull = this.#count >= REQUESTS_MAX
    if (this.#isFull) return undefined
    if (this.#header === undefined) {
      const bytes = this.#queue.take(REQUEST_BYTES)
      if (bytes === undefined) return undefined
      const header = decodeRequest(bytes)
      if (header === undefined)
        return { type: 'disconnect', why: 'a request has the wrong magic number' }
      if (header.command === COMMANDS.DISC) return { type: 'disconnect', why: undefined }
      this.#header = header
      this.#refusal = refusalOf(header, this.#agreement, target)
    }
    const header = this.#header
    const weight = this.#weigh(header, this.#refusal)
    this.#isFull = this.#count > 0 && this.#bytes + weight > REQUEST_BYTES_MAX
    if (this.#isFull) return undefined
    if (header.command === COMMANDS.WRITE && !this.#receive(header)) return undefined
    const request = { ...header, payload: this.#payload, refusal: this.#refusal }
    this.#header = undefined
    this.#payload = undefined
    this.#payloadBytes = 0
    this.#count++
    this.#bytes += weight
    return { type: 'request', request }
  }

  /** Collects a write's payload, and returns true once it is complete. A refused one is skipped. */
  #receive({ length }: RequestHeader): boolean {
    if (this.#refusal !== undefined) {
      this.#payloadBytes += this.#queue.skip(length - this.#payloadBytes)
      return this.#payloadBytes === length
    }
    if (this.#payload === undefined) {
      this.#payload = this.#queue.take(length)
      if (this.#payload !== undefined) return true
      this.#payload = new Uint8Array(length)
    }
    this.#payloadBytes += this.#queue.fill(this.#payload, this.#payloadBytes)
    return this.#payloadBytes === length
  }

  /** Releases a request's share of the limits once its reply is sent. */
  answered(request: Request): void {
    this.#count--
    this.#bytes -= this.#weigh(request, request.refusal)
  }

  /** Returns the bytes of memory that a request holds until its reply is sent. */
  #weigh({ command, length }: RequestHeader, isRefused: Refusal | undefined): number {
    const hasData = command === COMMANDS.READ || command === COMMANDS.WRITE
    return hasData && isRefused === undefined ? length : 0
  }
}
