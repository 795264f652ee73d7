/**
 * The messages of the `primary-leases` protocol, between replicas and a node that holds or watches
 * fencing leases. They are small, one-way and best effort. Periodic frame counts reveal losses.
 */
import type { NodeId } from '@mycelium/interface'
import {
  decodeLeaseClientFrame,
  decodeLeaseServerFrame,
  encodeLeaseClientFrame,
  encodeLeaseServerFrame,
  LEASE_FRAME_BYTES_MAX,
  type LeaseClientFrame,
  type LeaseServerFrame,
} from '@mycelium/lease/core'
import { type ByteReader, ByteWriter } from '@mycelium/raft/core'
import { MEMBER_NAME_BYTES_MAX } from '../constants.ts'
import { decodeAll } from '../core/protocol/operation-codec.ts'

/** The maximum size of a message: a frame plus its header. */
export const LEASE_MESSAGE_BYTES_MAX: number = LEASE_FRAME_BYTES_MAX + 32

/** A client's message. `link` identifies one session with the leader; each starts from scratch. */
export type LeaseClientMessage =
  /** Requests a link or keeps it alive. `beat` increases, and the response echoes it. */
  | { readonly type: 'hello'; readonly link: number; readonly beat: number }
  | { readonly type: 'client'; readonly link: number; readonly frame: LeaseClientFrame }

/** A replica's message. */
export type LeaseServerMessage =
  /**
   * The replica grants leases, so the link is up, with these frame counts. It is also sent unasked
   * when the replica starts granting.
   */
  | {
      readonly type: 'welcome'
      readonly link: number
      readonly beat: number
      readonly received: number
      readonly sent: number
    }
  /** The replica does not grant leases, or has stopped. */
  | { readonly type: 'elsewhere'; readonly leader?: NodeId }
  | { readonly type: 'server'; readonly link: number; readonly frame: LeaseServerFrame }

export type LeaseMessage = LeaseClientMessage | LeaseServerMessage

/** The indexes are on the wire: append only. */
const TYPES = ['hello', 'welcome', 'elsewhere', 'client', 'server'] as const
const NAME_BOUNDS = { min: 1, max: MEMBER_NAME_BYTES_MAX } as const

/**
 * Returns whether a message is for the client, so that a node with both roles decodes it only once.
 */
export function isForLeaseClient(bytes: Uint8Array): boolean {
  const type = TYPES[bytes[0] ?? TYPES.length]
  return type === 'welcome' || type === 'elsewhere' || type === 'server'
}

/** @throws {RangeError} if a field is out of bounds */
export function encodeLeaseMessage(message: LeaseMessage): Uint8Array {
  const writer = new ByteWriter()
  writer.number(TYPES.indexOf(message.type))
  switch (message.type) {
    case 'hello':
      writer.number(message.link)
      writer.number(message.beat)
      break
    case 'welcome':
      writer.number(message.link)
      writer.number(message.beat)
      writer.number(message.received)
      writer.number(message.sent)
      break
    case 'elsewhere':
      writer.optional(message.leader, (leader) => writer.text(leader, NAME_BOUNDS))
      break
    case 'client':
      writer.number(message.link)
      writer.bytes(encodeLeaseClientFrame(message.frame))
      break
    case 'server':
      writer.number(message.link)
      writer.bytes(encodeLeaseServerFrame(message.frame))
      break
  }
  return writer.result
}

/**
 * Decodes a message. The result shares no memory with `bytes`.
 *
 * @throws {SporesWireError} `ERR_SPORES_WIRE`
 * @throws {LeaseFrameError} `ERR_LEASE_FRAME` if it carries an invalid frame
 */
export function decodeLeaseMessage(bytes: Uint8Array): LeaseMessage {
  return decodeAll(bytes, LEASE_MESSAGE_BYTES_MAX, readMessage)
}

function readMessage(reader: ByteReader): LeaseMessage {
  const type = reader.oneOf(TYPES)
  switch (type) {
    case 'hello':
      return { type, link: reader.number(), beat: reader.number() }
    case 'welcome': {
      const [link, beat] = [reader.number(), reader.number()]
      return { type, link, beat, received: reader.number(), sent: reader.number() }
    }
    case 'elsewhere': {
      const leader = reader.optional(() => reader.text(NAME_BOUNDS) as NodeId)
      return leader === undefined ? { type } : { type, leader }
    }
    case 'client': {
      const link = reader.number()
      return { type, link, frame: decodeLeaseClientFrame(reader.view(LEASE_FRAME_BYTES_MAX)) }
    }
    case 'server': {
      const link = reader.number()
      return { type, link, frame: decodeLeaseServerFrame(reader.view(LEASE_FRAME_BYTES_MAX)) }
    }
  }
}
