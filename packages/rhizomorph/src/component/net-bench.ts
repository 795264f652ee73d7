/** Serves `mycelium bench net`: it discards bulk data and echoes control messages. */
import { createServer, type Server, type Socket } from 'node:net'
import { PeerChannel, type PeerChannelDeps } from '@mycelium/component/peers'
import type { BulkChannel } from '@mycelium/interface'
import { listenOnOne, portOf, type PortRange, portsToTry } from '@mycelium/interface/net'

export const PURPOSE = 'bench/net'
/** The request types, sent as the first byte of a control message. */
export const ECHO = 0
export const LISTEN = 1
export const COUNT = 2
export const NONCE_BYTES = 16
/** The maximum lifetime of a plain TCP connection for a measurement. */
const PLAIN_MS_MAX = 15_000
/** The maximum number of plain TCP listeners for all peers. Each uses a port and CPU time. */
const PLAIN_MAX = 4

export const NET_BENCH = new PeerChannel({
  name: PURPOSE,
  summary: 'measure the speed of the links between the two',
  callers: 'members',
})

/** Serves the benchmarks that other nodes run against this one. */
export class NetBenchServer implements AsyncDisposable {
  readonly #deps: PeerChannelDeps
  readonly #portRange: PortRange | undefined
  readonly #ends = new AbortController()
  readonly #servers = new Set<Server>()

  /** @param portRange - the ports for plain connections */
  constructor(deps: PeerChannelDeps, portRange?: PortRange) {
    this.#portRange = portRange
    this.#deps = deps
  }

  start(): void {
    void NET_BENCH.serve(this.#deps, (channel) => this.#serve(channel), this.#ends.signal)
  }

  async #serve(channel: BulkChannel): Promise<void> {
    const plain: { count: number } = { count: 0 }
    for await (const { priority, bytes } of channel.receive()) {
      if (priority !== 'control') continue
      if (bytes[0] === ECHO) await channel.send(Uint8Array.from(bytes), { priority })
      else if (bytes[0] === LISTEN)
        await channel.send(await this.#listen(bytes, plain), { priority })
      else if (bytes[0] === COUNT) await channel.send(numberOf(plain.count), { priority })
    }
  }

  /** Waits for one plain connection that begins with the nonce. @returns its port */
  async #listen(request: Uint8Array, plain: { count: number }): Promise<Uint8Array> {
    if (request.byteLength !== 1 + NONCE_BYTES || this.#servers.size >= PLAIN_MAX) {
      return numberOf(0)
    }
    const nonce = Uint8Array.from(request.subarray(1))
    plain.count = 0
    const server = createServer((socket) => countPlain(socket, nonce, plain))
    server.maxConnections = 1
    this.#servers.add(server)
    server.on('close', () => this.#servers.delete(server))
    await listenOnOne(server, portsToTry(this.#portRange))
    const timer = setTimeout(() => server.close(), PLAIN_MS_MAX)
    server.on('close', () => clearTimeout(timer))
    server.once('connection', (socket) => {
      setTimeout(() => socket.destroy(), PLAIN_MS_MAX).unref()
      server.close()
    })
    return numberOf(portOf([server]) ?? 0)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#ends.abort(new Error('the node stops'))
    for (const server of this.#servers) server.close()
  }
}

/** Counts the bytes after the nonce. Closes a connection that sends a wrong nonce. */
function countPlain(socket: Socket, nonce: Uint8Array, plain: { count: number }): void {
  let head = Buffer.alloc(0)
  socket.on('error', () => {}) // the byte count reflects any failure
  socket.on('data', (chunk: Buffer) => {
    if (head.byteLength < NONCE_BYTES) {
      const rest = NONCE_BYTES - head.byteLength
      head = Buffer.concat([head, chunk.subarray(0, rest)])
      plain.count += Math.max(0, chunk.byteLength - rest)
      if (head.byteLength === NONCE_BYTES && !head.equals(nonce)) socket.destroy()
    } else {
      plain.count += chunk.byteLength
    }
  })
}

function numberOf(value: number): Uint8Array {
  const bytes = new Uint8Array(8)
  new DataView(bytes.buffer).setFloat64(0, value)
  return bytes
}
