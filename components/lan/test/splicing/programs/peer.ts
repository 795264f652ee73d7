/** A guest that greets and then echoes, or its client. TLS uses a pre-shared key. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { on, once } from 'node:events'
import * as net from 'node:net'
import * as tls from 'node:tls'
import { type NodeId, SPLICED_PORTS } from '@mycelium/interface'
import { serveProcedures } from '@mycelium/test-support/namespace-process'

const psk = Buffer.alloc(32, 1)
const ignore = (): void => {}
const kept: net.Socket[] = []

/** Resolves to the guest's greeting, or to the code of the error. */
function greetingOf(socket: net.Socket): Promise<string> {
  return once(socket.on('error', ignore), 'data').then(String, ({ code }: { code: string }) => code)
}

async function echo(socket: net.Socket, bytes: number): Promise<void> {
  // A reset may have arrived before this call.
  if (socket.errored) throw socket.errored
  assert(!socket.destroyed, 'the connection has ended')
  let expected = randomBytes(bytes)
  socket.write(expected)
  for await (const [piece] of on(socket, 'data') as AsyncIterable<[Buffer]>) {
    assert(piece.equals(expected.subarray(0, piece.length)))
    expected = expected.subarray(piece.length)
    if (expected.length === 0) return
  }
}

const verbs = {
  async serve(vm: string, folder: string, gateways: readonly NodeId[]) {
    const { plugIn } = await import('../../reachability/plug-in.ts')
    const { createUnixChannels } = await import('@mycelium/rhizomorph')
    const channels = createUnixChannels({}, { local: vm as NodeId, folder })
    await channels.start()
    const greeting = (socket: net.Socket): string => `${vm} greets ${socket.remoteAddress}`
    const secure = tls.createServer({ pskCallback: () => psk }, (socket) => {
      socket.on('error', ignore).write(greeting(socket))
      socket.pipe(socket)
    })
    secure.listen(SPLICED_PORTS.https, '0.0.0.0')
    for (const port of [SPLICED_PORTS.http, 80]) {
      const plain = net.createServer((socket) => {
        socket.on('error', ignore).on('data', (piece) => {
          if (piece.includes('\r\n\r\n')) socket.end(`${greeting(socket)} on ${port}`)
        })
      })
      plain.listen(port, '0.0.0.0')
    }
    await plugIn(channels, vm, { gateways })
  },
  /** Opens a TLS connection, and keeps it if it works. */
  async open(host: string, servername: string) {
    const trust = {
      pskCallback: () => ({ psk, identity: 'a' }),
      checkServerIdentity: () => undefined,
    }
    const socket = tls.connect({ host, port: 443, servername, ...trust })
    const greeting = await greetingOf(socket)
    if (!socket.destroyed) kept.push(socket)
    return greeting
  },
  echo: async (bytes: number) => void (await Promise.all(kept.map((one) => echo(one, bytes)))),
  async connectFullNode(host: string, members: number[], gateways: number[]) {
    const { connectFullNode } = await import('../../edge-kit.ts')
    connectFullNode(host, members, gateways)
  },
  runEdge: async (address: string) => await (await import('../../edge-kit.ts')).runEdge(address),
  closeAll: async () => kept.splice(0).forEach((socket) => socket.destroy()),
  /** Sends an HTTP request in two writes, with its `Host` in the fourth segment. */
  async get(host: string, name: string, localPort?: number) {
    const socket = net.connect({ host, port: 80, ...(localPort && { localPort }) })
    const closed = new Promise((resolve) => socket.on('close', resolve))
    const rest = `Cookie: ${'c'.repeat(3_000)}\r\nHost: ${name}\r\n\r\n`
    socket.write('GET / HTTP/1.1\r\n', () => socket.write(rest))
    const [greeting] = await Promise.all([greetingOf(socket), closed])
    return greeting
  },
  /** Resolves to the first mDNS answer for a name. */
  async resolve(name: string) {
    const labels = name.split('.').flatMap((label) => [label.length, ...Buffer.from(label)])
    const query = Buffer.of(0, 1, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, ...labels, 0, 0, 1, 0, 1)
    await using socket = createSocket('udp4')
    using _asking = setInterval(() => socket.send(query, 5_353, '224.0.0.251'), 50)
    const [answer] = (await once(socket, 'message')) as [Buffer]
    return answer.subarray(-4).join('.')
  },
}

export type PeerVerbs = typeof verbs

serveProcedures(verbs)
