/** The clients of a device on the LAN, as a process in the laptop's network namespace. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { setTimeout } from 'node:timers/promises'
import { serveProcedures } from '@mycelium/test-support/namespace-process'

const SSDP = [1_900, '239.255.255.250'] as const
const MDNS = [5_353, '224.0.0.251'] as const
const SEARCH = 'M-SEARCH * HTTP/1.1\r\nMAN: "ssdp:discover"\r\nST: ssdp:all\r\n\r\n'
/** A query for the IPv4 address of `hub.local`. */
const QUERY = Buffer.from('\0\x01\0\0\0\x01\0\0\0\0\0\0\x03hub\x05local\0\0\x01\0\x01', 'latin1')
const ASK_MS = 100

/** When each kind of client has got its answers. */
const answers = new Map<string, number[]>()
let watching = new AbortController()
let failure: Error | undefined

const note = (kind: string): void => void answers.get(kind)?.push(performance.now())

async function echo(socket: Socket, sent: Buffer): Promise<void> {
  socket.write(sent)
  for (let at = 0; at < sent.length;) {
    const piece = socket.read() as Buffer | null
    assert(!socket.readableEnded, 'the connection has ended')
    if (piece === null) await once(socket, 'readable')
    else assert(piece.equals(sent.subarray(at, (at += piece.length))), 'wrong bytes have returned')
  }
}

async function keepTalking(kind: string, socket: Socket, signal: AbortSignal): Promise<void> {
  for (; !signal.aborted; await setTimeout(ASK_MS)) {
    await echo(socket, randomBytes(16))
    note(kind)
  }
  socket.destroy()
}

const verbs = {
  /** Sends random bytes to an echo server, and checks what returns. */
  async echo(host: string, port: number, bytes: number) {
    const socket = connect({ host, port })
    await once(socket, 'connect')
    await echo(socket, randomBytes(bytes))
    socket.destroy()
  },
  /** Resolves to whether each port accepts a connection, once the first one has several times. */
  async accepts(host: string, ports: readonly number[]) {
    const sockets = ports.map((port) => connect({ host, port }).on('error', () => {}))
    for (let round = 0; round < 5; round++) await verbs.echo(host, ports[0] ?? 0, 1)
    const found = sockets.map((socket) => !socket.connecting && !socket.destroyed)
    for (const socket of sockets) socket.destroy()
    return found
  },
  async request(host: string, port: number, text: string) {
    const socket = connect({ host, port })
    socket.write(text)
    const [reply] = (await once(socket, 'data')) as [Buffer]
    socket.destroy()
    return reply.toString()
  },
  /** Keeps a connection to each address busy, and asks for the device by mDNS and SSDP. */
  async watch([ipv4, ipv6]: readonly [string, string], port: number) {
    const { signal } = (watching = new AbortController())
    for (const [kind, host] of Object.entries({ ipv4, ipv6 })) {
      answers.set(kind, [])
      keepTalking(kind, connect({ host, port }), signal).catch((error: Error) => (failure = error))
    }
    const questions = [['ssdp', SEARCH, SSDP] as const, ['mdns', QUERY, MDNS] as const]
    for (const [kind, question, [groupPort, group]] of questions) {
      answers.set(kind, [])
      const socket = createSocket({ type: 'udp4', signal }, (_, { address }) => {
        if (address === ipv4) note(kind)
      })
      const timer = setInterval(() => socket.send(question, groupPort, group), ASK_MS)
      signal.addEventListener('abort', () => clearInterval(timer))
    }
  },
  /** Resolves when every client has got further answers. */
  async untilAnswered() {
    const from = performance.now()
    const isAnswered = (times: number[]): boolean => (times.at(-3) ?? 0) > from
    for (; ![...answers.values()].every(isAnswered); await setTimeout(ASK_MS))
      assert.ifError(failure)
  },
  /** Ends the clients. Resolves to the longest time between two answers of each, in ms. */
  async stopWatching() {
    watching.abort()
    const longestOf = (times: number[]): number =>
      Math.round(Math.max(...times.slice(1).map((time, at) => time - (times[at] ?? 0))))
    return Object.fromEntries([...answers].map(([kind, times]) => [kind, longestOf(times)]))
  },
  /** Sends 20 packets a second that nobody answers to the group of SSDP. */
  async notify(seconds: number) {
    const socket = createSocket('udp4')
    const notice = 'NOTIFY * HTTP/1.1\r\nNTS: ssdp:alive\r\n\r\n'.padEnd(400)
    const start = performance.now()
    for (let count = 1; count <= 20 * seconds; count++) {
      socket.send(notice, ...SSDP)
      await setTimeout(Math.max(0, start + 50 * count - performance.now()))
    }
    socket.close()
  },
}

export type Verbs = typeof verbs

serveProcedures(verbs)
