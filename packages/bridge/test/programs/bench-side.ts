/** One machine of the benchmark `bridge`: a side of the bridge, and the client or the service. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import * as net from 'node:net'
import * as tls from 'node:tls'
import { joinStreams } from '@mycelium/endpoints'
import { createNodeCertificate } from '@mycelium/rhizomorph'
import { serveProcedures } from '@mycelium/test-support/namespace-process'
import { type BridgeAddress, type BridgeInit, createBridge } from '../../src/index.ts'

const CHUNK = randomBytes(256 * 1024)
const LOOPBACK = '127.0.0.1'
const DOWNLOAD = 'd'

async function listen(server: net.Server, host: string): Promise<BridgeAddress> {
  await once(server.listen(0, host), 'listening')
  return { host, port: (server.address() as net.AddressInfo).port }
}

function sendForever(socket: net.Socket): void {
  const fill = (): void => {
    while (socket.writable && socket.write(CHUNK));
  }
  socket.on('drain', fill)
  fill()
}

/** Resolves to the Mbit/s that arrive during `ms`, after a quarter of that time for TCP's start. */
async function measure(socket: net.Socket, ms: number): Promise<number> {
  const { promise, resolve } = Promise.withResolvers<number>()
  const warmAt = performance.now() + ms / 4
  let [startAt, bytes] = [0, 0]
  socket.on('data', ({ length }) => {
    const now = performance.now()
    if (now < warmAt) return
    if (startAt === 0) startAt = now
    else bytes += length
    if (now - startAt >= ms) resolve((bytes * 8) / (now - startAt) / 1e3)
  })
  return await promise
}

/** Serves one transfer. The first byte says which way, and an upload is answered with its rate. */
function serveTransfer(socket: net.Socket, ms: number): void {
  socket.on('error', () => {})
  socket.once('data', (first: Buffer) => {
    if (first.toString('latin1', 0, 1) === DOWNLOAD) sendForever(socket)
    else void measure(socket, ms).then((rate) => socket.write(`${rate}`))
  })
}

const procedures = {
  /** Starts the service behind the bridge, and the same service with TLS of its own. */
  async serve(init: BridgeInit, host: string, ms: number) {
    const serve = (socket: net.Socket): void => serveTransfer(socket, ms)
    const service = await listen(net.createServer(serve), LOOPBACK)
    const { certificate: cert, privateKey: key } = createNodeCertificate('direct')
    const direct = await listen(tls.createServer({ cert, key }, serve), host)
    const bridge = createBridge({}, init)
    const connect = async () => net.connect({ ...service, allowHalfOpen: true })
    bridge.setExports([{ name: 'service', isHealthy: true, connect }])
    await bridge.start()
    return { direct, bridge: bridge.address ?? direct }
  },

  /** Starts the dialing side, and returns the local address that leads to the export. */
  async dial(init: BridgeInit) {
    const bridge = createBridge({}, init)
    await bridge.start()
    while (bridge.state !== 'connected') {
      await new Promise((resolve) => bridge.addEventListener('change', resolve, { once: true }))
    }
    const forward = (client: net.Socket): void =>
      void bridge.connect('service').then((stream) => joinStreams(client, stream))
    return await listen(net.createServer({ allowHalfOpen: true }, forward), LOOPBACK)
  },

  /** Returns the rate of one transfer in Mbit/s. */
  async transfer(to: BridgeAddress, how: { isTls: boolean; isDownload: boolean; ms: number }) {
    const socket = how.isTls ? tls.connect({ ...to, rejectUnauthorized: false }) : net.connect(to)
    socket.on('error', () => {}).write(how.isDownload ? DOWNLOAD : 'u')
    if (!how.isDownload) sendForever(socket)
    const rate = how.isDownload ? await measure(socket, how.ms) : await once(socket, 'data')
    if (how.isTls) socket.destroy()
    else socket.resetAndDestroy()
    return Number(String(rate))
  },
}

export type BenchSide = typeof procedures
serveProcedures(procedures)
