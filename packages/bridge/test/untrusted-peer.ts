/** A dialing side that has a valid key, and does not follow the protocol. */
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import * as tls from 'node:tls'
import type { BulkChannel } from '@mycelium/interface'
import { type ChannelInit, createTlsChannels } from '@mycelium/rhizomorph'
import { DIALER, LISTENER } from '../src/channels.ts'
import type { DialingBridgeInit } from '../src/index.ts'
import { credentialsOf } from '../src/keys.ts'

const ALPN = ['mycelium-bulk/2']

/** Encodes a frame of the stream multiplexer. */
export function streamFrame(type: 'open' | 'data' | 'reset', id: number, body: string | Buffer) {
  const head = Buffer.alloc(8)
  head[0] = { open: 8, data: 3, reset: 5 }[type]
  head.writeUIntLE(id, 2, 6)
  return Buffer.concat([head, Buffer.from(body)])
}

/** Encodes the header of a channel's frame, with any length. */
export function linkHeader(type: 'data' | 'ping', length: number): Buffer {
  const head = Buffer.of({ data: 4, ping: 6 }[type], type === 'data' ? 1 : 0, 0, 0, 0, 0, 0, 0)
  head.writeUInt32LE(length, 4)
  return head
}

/** Reads a channel to its end, and returns the error that ended it. */
export async function endOf(channel: BulkChannel): Promise<unknown> {
  try {
    for await (const _ of channel.receive());
    return undefined
  } catch (error) {
    return error
  }
}

export class UntrustedPeer {
  readonly #init: DialingBridgeInit
  readonly #stops: (() => unknown)[] = []

  constructor(init: DialingBridgeInit) {
    this.#init = init
  }

  async open(purpose: string, limits: ChannelInit = {}): Promise<BulkChannel> {
    const { key, dial: paths, peer: fingerprint } = this.#init
    const { certificate, privateKey } = credentialsOf(key)
    const peers = [{ node: LISTENER, fingerprint, paths }]
    const init = { ...limits, local: DIALER, certificate, privateKey, peers }
    const channels = createTlsChannels({}, init)
    this.#stops.push(() => channels.stop())
    return await channels.open(LISTENER, purpose)
  }

  /** Makes a TLS connection with the valid key. With a purpose, it also opens a channel on it. */
  async connect(purpose?: string): Promise<tls.TLSSocket> {
    const hello = purpose === undefined ? undefined : await this.#helloFor(purpose)
    const { certificate: cert, privateKey: key } = credentialsOf(this.#init.key)
    const options = { ...this.#init.dial[0], cert, key, ALPNProtocols: ALPN }
    const socket = tls.connect({ ...options, rejectUnauthorized: false }).on('error', () => {})
    this.#stops.push(() => socket.destroy())
    await once(socket, 'secureConnect')
    if (hello === undefined) return socket
    socket.write(hello)
    await once(socket, 'readable')
    return socket
  }

  async stop(): Promise<void> {
    await Promise.all(this.#stops.map((stop) => stop()))
  }

  /** Returns the first frame of a real channel, which a server of its own records. */
  async #helloFor(purpose: string): Promise<Buffer> {
    const { certificate: cert, privateKey: key, fingerprint: peer } = credentialsOf(this.#init.key)
    const { promise, resolve } = Promise.withResolvers<Buffer>()
    const server = tls.createServer({ cert, key, ALPNProtocols: ALPN }, (socket) => {
      socket.on('error', () => {}).once('data', (hello: Buffer) => resolve(hello))
      socket.once('data', () => socket.destroy())
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const dial = [{ host: '127.0.0.1', port: (server.address() as AddressInfo).port }]
    const recorded = new UntrustedPeer({ ...this.#init, dial, peer })
    await recorded.open(purpose).catch(() => {})
    await recorded.stop()
    server.close()
    return await promise
  }
}
