/**
 * How a lane begins. The owner opens a channel, and gets one message: key, port and hosts. It
 * connects and sends the key's ticket; one byte comes back; then both threads speak TLS.
 * The lane ends with the channel, and so with the standing of either node.
 */
import { createHmac } from 'node:crypto'
import { StorageFormatError } from '../errors.ts'

/** With the version of all that is said, on the lane too. The name of one copy follows. */
export const LANE_PURPOSE = 'storage/lane/1/'
export const TICKET_BYTES = 16
export const LANE_KEY_BYTES = 32
/** From the question to the end of the handshake. */
export const LANE_OPEN_MS = 15_000
const PORT_AT = LANE_KEY_BYTES
/** All are dialled at once. */
const HOSTS_MAX = 16
const HOST_BYTES_MAX = 256

export interface Invitation {
  readonly ticket: Uint8Array
  readonly key: Uint8Array
  readonly port: number
  readonly hosts: readonly string[]
}

/** Derived, or a copy could have its owner say anything to any port that the owner reaches. */
export const ticketOf = (key: Uint8Array): Buffer =>
  createHmac('sha256', key).update(LANE_PURPOSE).digest().subarray(0, TICKET_BYTES)

export function encodeInvitation({ key, port, hosts }: Omit<Invitation, 'ticket'>): Uint8Array {
  const names = Buffer.from(hosts.slice(0, HOSTS_MAX).join())
  return Buffer.concat([key, Uint8Array.of(port, port >> 8), names])
}

/** @throws {StorageFormatError} */
export function decodeInvitation(message: Uint8Array): Invitation {
  const bytes = Buffer.from(message.subarray(0, PORT_AT + 2 + HOSTS_MAX * HOST_BYTES_MAX))
  const hosts = bytes.toString('latin1', PORT_AT + 2).split(',')
  if (hosts.length > HOSTS_MAX || !hosts.every((host) => /^[\w.:%-]{1,255}$/.test(host)))
    throw new StorageFormatError('an invitation without usable hosts')
  const key = bytes.subarray(0, PORT_AT)
  return { ticket: ticketOf(key), key, port: bytes.readUInt16LE(PORT_AT), hosts }
}
