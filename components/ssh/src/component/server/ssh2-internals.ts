/** Everything that relies on the private parts of ssh2 2.0.0. Check it with each new version. */
import { once } from 'node:events'
import type { Socket } from 'node:net'
import type { Connection, ServerChannel, Session } from 'ssh2'

/** The most unsent output of a connection, and the most packets that wait for a key exchange. */
const UNSENT_BYTES_MAX = 64 * 2 ** 20
const QUEUED_PACKETS_MAX = 4_096

export interface Transport {
  readonly client: Connection
  readonly socket: Socket
}

interface Protocol {
  readonly _queue?: readonly unknown[]
  channelClose(channel: number): void
  channelOpenFail(channel: number, code: number, description: string): void
}

type ChannelEnds = Record<'incoming' | 'outgoing', { id: number; packetSize: number }>

const protocolOf = (client: Connection): Protocol => Reflect.get(client, '_protocol') as Protocol
const queuedBy = (client: Connection): number => protocolOf(client)._queue?.length ?? 0

/** Waits until the output has left. ssh2 heeds only the window, which a client can set to 4 GiB. */
export async function drained({ client, socket }: Transport, signal: AbortSignal): Promise<void> {
  if (queuedBy(client) > 0) await once(client, 'handshake', { signal })
  if (socket.writableNeedDrain) await once(socket, 'drain', { signal })
}

/** Returns true if a client keeps sending requests, but does not take their answers. */
export function isFlooded({ client, socket }: Transport): boolean {
  return socket.writableLength > UNSENT_BYTES_MAX || queuedBy(client) > QUEUED_PACKETS_MAX
}

/**
 * Clears a write that has finished after a wait for the window. Otherwise ssh2 would send its
 * bytes again when the standard error has to wait.
 */
export function forgetWrite(channel: ServerChannel): void {
  for (const field of ['_chunk', '_chunkcb', '_chunkErr', '_chunkcbErr'])
    Reflect.set(channel, field, undefined)
}

/** Returns the size of the packets into which ssh2 cuts output, which the client has chosen. */
export const packetBytesOf = (channel: ServerChannel): number =>
  (channel as unknown as ChannelEnds).outgoing.packetSize

/**
 * Gives a channel's input to `take`, and leaves only its end to the stream. The stream would keep
 * the whole packet of each unread byte, so the window would not limit its memory.
 * @returns a function that opens the window again
 */
export function divertInput(channel: ServerChannel, take: (bytes: Buffer) => void): () => void {
  const push = channel.push.bind(channel)
  channel.push = (bytes: Buffer | null) => {
    if (bytes === null) push(null)
    else take(bytes)
    return false
  }
  return () => channel._read(0)
}

/** Answers the close of a session that has had no command. ssh2 would keep it for ever. */
export function freeUnused(client: Connection, session: Session): void {
  const { incoming, outgoing } = Reflect.get(session, '_chanInfo') as ChannelEnds
  const channels = Reflect.get(client, '_chanMgr') as { remove(id: number): void }
  channels.remove(incoming.id)
  protocolOf(client).channelClose(outgoing.id)
}

/** ssh2 knows a session by its class name, and throws at a disconnect if that is minified. */
export function restoreClassName(session: Session): void {
  Object.defineProperty(session.constructor, 'name', { value: 'Session' })
}

/** Rejects a channel with a reason that the client prints. ssh2 would send an empty one. */
export function rejectWith(client: Connection, reject: () => void, reason: string): void {
  const protocol = protocolOf(client)
  const send = protocol.channelOpenFail.bind(protocol)
  protocol.channelOpenFail = (channel, code) => send(channel, code, reason)
  try {
    reject()
  } finally {
    Reflect.deleteProperty(protocol, 'channelOpenFail')
  }
}
