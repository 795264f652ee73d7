/**
 * The frames between the members and clients of a store. Each is one message of a channel.
 *
 * | bytes | what                                                    |
 * | ----- | ------------------------------------------------------- |
 * | 1     | the kind, as an index of `KINDS`                        |
 * | 4     | the request's id, big-endian; 0 in a one-way message    |
 * | 1     | the length of the transport's name                      |
 * | rest  | that name, then the payload, or the code of a refusal   |
 */
import { partsOf, totalLength } from '@mycelium/interface/bytes'
import { SporesWireError } from '../../errors.ts'

const KINDS = ['message', 'request', 'response', 'refusal', 'cancel'] as const
const HEAD_BYTES = 6

/** The transport on which a member sends a new client its `members`, separated by commas. */
export const MEMBER_LIST_TRANSPORT = 'member-list'

export interface LinkFrame {
  readonly kind: (typeof KINDS)[number]
  readonly id: number
  readonly transport: string
  readonly payload: Uint8Array
}

export type Payload = Uint8Array | readonly Uint8Array[]

/** A frame to send, whose payload may be in parts. They are copied only once. */
export type OutgoingFrame = Omit<LinkFrame, 'payload'> & { readonly payload: Payload }

/** Encodes a frame into a new buffer. */
export function encodeLinkFrame({ kind, id, transport, payload }: OutgoingFrame): Uint8Array {
  const parts = partsOf(payload)
  const bytes = Buffer.allocUnsafe(HEAD_BYTES + transport.length + totalLength(parts))
  bytes[0] = KINDS.indexOf(kind)
  bytes.writeUInt32BE(id, 1)
  bytes[HEAD_BYTES - 1] = transport.length
  bytes.write(transport, HEAD_BYTES, 'latin1')
  let at = HEAD_BYTES + transport.length
  for (const part of parts) {
    bytes.set(part, at)
    at += part.length
  }
  return bytes
}

/** @throws {SporesWireError} `ERR_SPORES_WIRE` */
export function decodeLinkFrame(message: Uint8Array): LinkFrame {
  const bytes = Buffer.from(message.buffer, message.byteOffset, message.length)
  const kind = KINDS[bytes[0] ?? KINDS.length]
  const end = HEAD_BYTES + (bytes[HEAD_BYTES - 1] ?? 0)
  if (kind === undefined || end > bytes.length) throw new SporesWireError('a frame is malformed')
  const transport = bytes.toString('latin1', HEAD_BYTES, end)
  return { kind, id: bytes.readUInt32BE(1), transport, payload: message.subarray(end) }
}
