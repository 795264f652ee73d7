/**
 * The connections of the floor, a minimal baseline: TLS 1.3 with a pre-shared key, and fixed-size
 * messages.
 */
import { once } from 'node:events'
import { connect, createServer, type Server, type TLSSocket } from 'node:tls'
import type { Client, ClientConfig } from './contender.ts'

/** The message size, which fits a key and a value. */
export const MESSAGE_BYTES = 160

const HOST = '127.0.0.1'
const TLS = { minVersion: 'TLSv1.3', ciphers: 'TLS_AES_128_GCM_SHA256' } as const

export function listenFloor(port: number, key: string, take: (socket: TLSSocket) => void): Server {
  const pskCallback = (): Buffer => Buffer.from(key, 'hex')
  return createServer({ ...TLS, noDelay: true, pskCallback }, take).listen(port, HOST)
}

export async function dialFloor(port: number, key: string): Promise<TLSSocket> {
  const pskCallback = () => ({ psk: Buffer.from(key, 'hex'), identity: 'floor' })
  const checkServerIdentity = (): undefined => undefined // the pre-shared key authenticates it
  const socket = connect({ ...TLS, host: HOST, port, pskCallback, checkServerIdentity })
  await once(socket, 'secureConnect')
  return socket.setNoDelay()
}

/** Splits the stream into messages. Each is one TLS record, and Node may join records. */
export function onMessages(socket: TLSSocket, take: (message: Buffer) => void): void {
  socket.on('data', (bytes: Buffer) => {
    for (let at = 0; at < bytes.length; at += MESSAGE_BYTES) {
      take(bytes.subarray(at, at + MESSAGE_BYTES))
    }
  })
}

/** Connects a client for a single caller that only puts. */
export async function connectFloor({
  port,
  key,
}: Extract<ClientConfig, { readonly contender: 'floor' }>): Promise<Client> {
  const socket = await dialFloor(port, key)
  let onAnswer = (): void => {}
  onMessages(socket, () => onAnswer())
  return {
    put: (name, value) =>
      new Promise((resolve) => {
        onAnswer = resolve
        const message = Buffer.alloc(MESSAGE_BYTES)
        message.set(value, message.write(name))
        socket.write(message)
      }),
    get: () => Promise.reject(new Error('the floor keeps no keys')),
    close: async () => void socket.destroy(),
  }
}
