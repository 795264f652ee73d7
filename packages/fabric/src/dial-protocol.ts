import { on } from 'node:events'
import type { Socket } from 'node:net'
import { openSocket } from '@mycelium/interface/net'

export interface DialProtocolInit {
  readonly host: string
  readonly port: number
  /** The protocol ID of one of the peer's connection encrypters, shorter than 127 bytes. */
  readonly protocol: string
  readonly signal: AbortSignal
}

/**
 * Connects to a libp2p host's TCP port and selects a protocol in which the caller speaks first. The
 * socket is neither encrypted nor authenticated, and the caller must destroy it.
 */
export async function dialProtocol(init: DialProtocolInit): Promise<Socket> {
  const socket = await openSocket({ host: init.host, port: init.port }, init)
  try {
    await select(socket, init)
    return socket
  } catch (error) {
    socket.destroy()
    throw error
  }
}

/** Runs multistream-select. Lines are length-prefixed, and a peer that agrees echoes them. */
async function select(socket: Socket, { protocol, signal }: DialProtocolInit): Promise<void> {
  const lines = ['/multistream/1.0.0\n', `${protocol}\n`]
  const offer = lines.map((line) => String.fromCharCode(line.length) + line).join('')
  socket.write(offer)
  let answer = ''
  for await (const [chunk] of on(socket, 'data', { signal, close: ['close'] })) {
    answer += String(chunk)
    if (answer === offer) return
    if (!offer.startsWith(answer)) break
  }
  throw new Error(`the peer does not support ${protocol}`)
}
