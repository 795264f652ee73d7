/**
 * The setup of a lane, which is a direct TLS connection between two native threads. The owner opens
 * a channel and receives one message with a key, a port and hosts. It connects and sends the key's
 * ticket, gets one byte back, and then both threads speak TLS. The lane ends with the channel, and
 * so when either node loses its access.
 */
import { createHmac } from 'node:crypto'
import { StorageFormatError } from '../errors.ts'

/**
 * The channel purpose, followed by a replica's name. Its version also covers the lane's protocol.
 */
export const LANE_PURPOSE = 'storage/lane/1/'
export const TICKET_BYTES = 16
export const LANE_KEY_BYTES = 32
/** The timeout from the request for a lane to the end of its handshake. */
export const LANE_OPEN_MS = 15_000
const PORT_AT = LANE_KEY_BYTES
/** The maximum number of hosts in an invitation. All are dialed at once. */
const HOSTS_MAX = 16
const HOST_BYTES_MAX = 256

export interface Invitation {
  readonly ticket: Uint8Array
  readonly key: Uint8Array
  readonly port: number
  readonly hosts: readonly string[]
}

/**
 * Derives the ticket from the key. If a replica could choose it, it could make its owner send
 * arbitrary bytes to any port that the owner can reach.
 */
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
