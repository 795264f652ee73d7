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
import { SporesWireError } from '../errors.ts'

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

/** Encodes a frame into a new buffer. */
export function encodeLinkFrame({ kind, id, transport, payload }: LinkFrame): Uint8Array {
  const bytes = Buffer.allocUnsafe(HEAD_BYTES + transport.length + payload.length)
  bytes[0] = KINDS.indexOf(kind)
  bytes.writeUInt32BE(id, 1)
  bytes[HEAD_BYTES - 1] = transport.length
  bytes.write(transport, HEAD_BYTES, 'latin1')
  bytes.set(payload, HEAD_BYTES + transport.length)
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
