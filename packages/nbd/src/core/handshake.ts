import { concatBytes } from '@mycelium/interface/bytes'
import { OPTION_BYTES_MAX, PAYLOAD_BYTES_MAX } from '../constants.ts'
import {
  CLIENT_FLAGS_BYTES,
  decodeClientFlags,
  decodeOptionHeader,
  encodeExport,
  encodeFields,
  encodeGreeting,
  encodeOptionReply,
  type Field,
  HANDSHAKE_FLAGS,
  INFOS,
  OPTION_HEADER_BYTES,
  type OptionHeader,
  OptionReader,
  type OptionReplyName,
  OPTIONS,
  textBytes,
  TRANSMISSION_FLAGS,
} from '../wire.ts'
import type { ByteQueue } from './byte-queue.ts'

/** An export as it is advertised to clients. */
export interface ExportView {
  readonly name: string
  /** A human-readable description, which may be empty. */
  readonly description: string
  readonly sizeBytes: number
  readonly isReadOnly: boolean
  /** The preferred block size. Requests of whole blocks of this size are cheapest. */
  readonly preferredBytes: number
}

/** The result of the negotiation. */
export interface Agreement {
  readonly exportName: string
  readonly isStructured: boolean
  /** True if the client may request block status. */
  readonly hasAllocation: boolean
}

/** An action to complete before the next one is requested. */
export type HandshakeAction =
  | { readonly type: 'send'; readonly bytes: Uint8Array }
  /** The option phase is over. The rest of the queue holds requests. */
  | { readonly type: 'transmit'; readonly bytes: Uint8Array; readonly agreement: Agreement }
  /** Send `bytes` and close. `why` is the client's protocol violation, if any. */
  | { readonly type: 'close'; readonly bytes: Uint8Array; readonly why: string | undefined }

const ALLOCATION = 'base:allocation'
/** The context id of {@link ALLOCATION} in replies. */
export const ALLOCATION_ID = 1

const KNOWN_CLIENT_FLAGS = HANDSHAKE_FLAGS.FIXED_NEWSTYLE | HANDSHAKE_FLAGS.NO_ZEROES
const NOTHING = new Uint8Array()

/** Returns the flags of an export. `DF` is offered only with structured replies. */
function transmissionFlags({ isReadOnly }: ExportView, isStructured: boolean): number {
  const flags = TRANSMISSION_FLAGS
  // Multi-connection is safe: all connections share one BlockVolume, whose `flush` covers them all.
  const always = flags.HAS_FLAGS | flags.SEND_FLUSH | flags.SEND_FUA | flags.CAN_MULTI_CONN
  const writing = flags.SEND_TRIM | flags.SEND_WRITE_ZEROES | flags.SEND_FAST_ZERO
  const access = isReadOnly ? flags.READ_ONLY : writing
  return always | flags.SEND_CACHE | access | (isStructured ? flags.SEND_DF : 0)
}

/** Finds an export by name. The empty name selects the export named '', or else the only one. */
function findExport(exports: readonly ExportView[], name: string): ExportView | undefined {
  const found = exports.find((one) => one.name === name)
  return found ?? (name === '' && exports.length === 1 ? exports[0] : undefined)
}

/** The first phase of a connection, in which the client chooses an export. */
export class Handshake {
  readonly #queue: ByteQueue
  #state: 'greeting' | 'flags' | 'options' = 'greeting'
  #hasZeroes = true
  #isStructured = false
  #allocationOf: string | undefined
  /** The option whose data is awaited. */
  #header: OptionHeader | undefined
  #skipBytes = 0

  constructor(queue: ByteQueue) {
    this.#queue = queue
  }

  /** Returns the next action, or `undefined` if more bytes are needed. */
  next(exports: readonly ExportView[]): HandshakeAction | undefined {
    if (this.#state === 'greeting') {
      this.#state = 'flags'
      return { type: 'send', bytes: encodeGreeting() }
    }
    if (this.#state === 'flags') {
      const bytes = this.#queue.take(CLIENT_FLAGS_BYTES)
      if (bytes === undefined) return undefined
      const flags = decodeClientFlags(bytes)
      if ((flags & ~KNOWN_CLIENT_FLAGS) !== 0) return close(`unknown client flags ${flags}`)
      this.#hasZeroes = (flags & HANDSHAKE_FLAGS.NO_ZEROES) === 0
      this.#state = 'options'
    }
    return this.#nextOption(exports)
  }

  #nextOption(exports: readonly ExportView[]): HandshakeAction | undefined {
    if (this.#header === undefined) {
      const bytes = this.#queue.take(OPTION_HEADER_BYTES)
      if (bytes === undefined) return undefined
      this.#header = decodeOptionHeader(bytes)
      if (this.#header === undefined) return close('an option has the wrong magic number')
      this.#skipBytes = this.#header.length > OPTION_BYTES_MAX ? this.#header.length : 0
    }
    const { option, length } = this.#header
    if (length > OPTION_BYTES_MAX) {
      this.#skipBytes -= this.#queue.skip(this.#skipBytes)
      if (this.#skipBytes > 0) return undefined
      this.#header = undefined
      return refuse(option, 'ERR_TOO_BIG', `an option has at most ${OPTION_BYTES_MAX} bytes`)
    }
    const data = this.#queue.take(length)
    if (data === undefined) return undefined
    this.#header = undefined
    return this.#answer(option, data, exports)
  }

  #answer(option: number, data: Uint8Array, exports: readonly ExportView[]): HandshakeAction {
    const reader = new OptionReader(data)
    switch (option) {
      case OPTIONS.EXPORT_NAME: {
        const found = findExport(exports, reader.rest())
        if (found === undefined) return close('the client requested an unknown export')
        const flags = transmissionFlags(found, this.#isStructured)
        return this.#transmit(found, encodeExport(found.sizeBytes, flags, this.#hasZeroes))
      }
      case OPTIONS.ABORT:
        return close(undefined, encodeOptionReply(option, 'ACK'))
      case OPTIONS.LIST:
        if (data.length > 0) return refuse(option, 'ERR_INVALID', 'this option takes no data')
        return send(...exports.map((one) => listed(option, one)), encodeOptionReply(option, 'ACK'))
      case OPTIONS.INFO:
      case OPTIONS.GO:
        return this.#inform(option, reader, exports)
      case OPTIONS.STRUCTURED_REPLY:
        if (data.length > 0) return refuse(option, 'ERR_INVALID', 'this option takes no data')
        this.#isStructured = true
        return send(encodeOptionReply(option, 'ACK'))
      case OPTIONS.LIST_META_CONTEXT:
      case OPTIONS.SET_META_CONTEXT:
        return this.#contexts(option, reader, exports)
      default:
        return refuse(option, 'ERR_UNSUP', 'this option is not supported')
    }
  }

  #transmit({ name }: ExportView, bytes: Uint8Array): HandshakeAction {
    const hasAllocation = this.#isStructured && this.#allocationOf === name
    const agreement = { exportName: name, isStructured: this.#isStructured, hasAllocation }
    return { type: 'transmit', bytes, agreement }
  }

  #inform(option: number, reader: OptionReader, exports: readonly ExportView[]): HandshakeAction {
    const name = reader.text()
    const wanted = new Set<number>()
    for (let count = reader.u16(); count > 0 && reader.isValid; count--) wanted.add(reader.u16())
    if (!reader.isComplete)
      return refuse(option, 'ERR_INVALID', 'the lengths in this option are inconsistent')
    const found = findExport(exports, name)
    if (found === undefined) return refuse(option, 'ERR_UNKNOWN', 'there is no such export')
    const info = (...fields: readonly Field[]): Uint8Array =>
      encodeOptionReply(option, 'INFO', encodeFields(...fields))
    const { sizeBytes, preferredBytes, description } = found
    const flags = transmissionFlags(found, this.#isStructured)
    const replies = [
      info(['u16', INFOS.EXPORT], ['u64', sizeBytes], ['u16', flags]),
      info(
        ['u16', INFOS.BLOCK_SIZE],
        ['u32', 1],
        ['u32', preferredBytes],
        ['u32', PAYLOAD_BYTES_MAX],
      ),
    ]
    if (wanted.has(INFOS.NAME)) replies.push(info(['u16', INFOS.NAME], found.name))
    if (wanted.has(INFOS.DESCRIPTION) && description !== '') {
      replies.push(info(['u16', INFOS.DESCRIPTION], description))
    }
    const bytes = concatBytes([...replies, encodeOptionReply(option, 'ACK')])
    return option === OPTIONS.GO ? this.#transmit(found, bytes) : { type: 'send', bytes }
  }

  #contexts(option: number, reader: OptionReader, exports: readonly ExportView[]): HandshakeAction {
    const isList = option === OPTIONS.LIST_META_CONTEXT
    if (!isList) this.#allocationOf = undefined // even if this request fails
    const name = reader.text()
    const queries: string[] = []
    for (let count = reader.u32(); count > 0 && reader.isValid; count--) queries.push(reader.text())
    if (!reader.isComplete)
      return refuse(option, 'ERR_INVALID', 'the lengths in this option are inconsistent')
    if (!this.#isStructured) {
      return refuse(option, 'ERR_INVALID', 'this option needs structured replies')
    }
    const found = findExport(exports, name)
    if (found === undefined) return refuse(option, 'ERR_UNKNOWN', 'there is no such export')
    const isAll = isList && (queries.length === 0 || queries.includes('base:'))
    if (!isAll && !queries.includes(ALLOCATION)) return send(encodeOptionReply(option, 'ACK'))
    if (!isList) this.#allocationOf = found.name
    const context = encodeFields(['u32', isList ? 0 : ALLOCATION_ID], ALLOCATION)
    return send(
      encodeOptionReply(option, 'META_CONTEXT', context),
      encodeOptionReply(option, 'ACK'),
    )
  }
}

function listed(option: number, { name, description }: ExportView): Uint8Array {
  const fields = encodeFields(['u32', textBytes(name)], name, description)
  return encodeOptionReply(option, 'SERVER', fields)
}

const send = (...parts: readonly Uint8Array[]): HandshakeAction => ({
  type: 'send',
  bytes: concatBytes(parts),
})

const refuse = (option: number, type: OptionReplyName, message: string): HandshakeAction =>
  send(encodeOptionReply(option, type, encodeFields(message)))

const close = (why: string | undefined, bytes: Uint8Array = NOTHING): HandshakeAction => ({
  type: 'close',
  bytes,
  why,
})
