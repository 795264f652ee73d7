/**
 * The loopback baselines: a transfer between two processes over a bare or TLS socket. The receiver
 * dials, so that it can read into one reused buffer.
 */
import { once } from 'node:events'
import * as net from 'node:net'
import * as tls from 'node:tls'
import { answerParent } from './answering.ts'

export interface PlainConfig {
  readonly certificate: string
  readonly privateKey: string
}

export type PlainOrder =
  | { readonly kind: 'listen'; readonly isEncrypted: boolean; readonly bytes: number }
  | { readonly kind: 'receive'; readonly isEncrypted: boolean; readonly port: number }

/** The receiver's measurement, from the first byte to the last. */
export interface PlainReport {
  readonly bytes: number
  readonly ms: number
}

const WRITE_BYTES: number = 1024 * 1024
const READ_BYTES: number = 256 * 1024

const { certificate: cert, privateKey: key } = JSON.parse(process.argv[2] ?? '') as PlainConfig

async function listen(isEncrypted: boolean, bytes: number): Promise<{ readonly port: number }> {
  const serve = (socket: net.Socket): void => void send(socket, bytes)
  const server = isEncrypted
    ? tls.createServer({ cert, key, minVersion: 'TLSv1.3' }, serve)
    : net.createServer(serve)
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  return { port: (server.address() as net.AddressInfo).port }
}

async function send(socket: net.Socket, bytes: number): Promise<void> {
  const message = Buffer.alloc(WRITE_BYTES, 7)
  for (let left = bytes; left > 0; left -= WRITE_BYTES) {
    if (!socket.write(message)) await once(socket, 'drain')
  }
  socket.end()
}

async function receive(isEncrypted: boolean, port: number): Promise<PlainReport> {
  let [startMs, bytes] = [0, 0]
  const callback = (count: number): boolean => {
    startMs ||= performance.now()
    bytes += count
    return true
  }
  const onread = { buffer: Buffer.allocUnsafeSlow(READ_BYTES), callback }
  const address = { host: '127.0.0.1', port, onread }
  const socket = isEncrypted
    ? tls.connect({ ...address, rejectUnauthorized: false })
    : net.connect(address)
  await once(socket, 'close')
  return { bytes, ms: performance.now() - startMs }
}

answerParent<PlainOrder>(async (order) => {
  const { isEncrypted } = order
  if (order.kind === 'listen') return await listen(isEncrypted, order.bytes)
  return await receive(isEncrypted, order.port)
})
