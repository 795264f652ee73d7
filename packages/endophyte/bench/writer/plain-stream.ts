/** The baseline: a plain TCP stream, and small requests on a second connection beside it. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { type Exchange, PAYLOAD_BYTES, REQUEST_INTERVAL_MS } from './client-port.ts'
import { type Sample, takeSample } from './sample.ts'

const WRITE_BYTES: number = 2 ** 20

export interface PlainPlace {
  readonly host: string
  readonly streamPort: number
  readonly echoPort: number
}

export async function servePlain(host: string): Promise<PlainPlace> {
  const listen = async (serve: (socket: Socket) => void): Promise<number> => {
    const server = createServer({ noDelay: true }, (socket) => serve(socket.on('error', () => {})))
    await once(server.listen(0, host), 'listening')
    return (server.address() as AddressInfo).port
  }
  const streamPort = await listen((socket) => socket.resume())
  return { host, streamPort, echoPort: await listen((socket) => socket.pipe(socket)) }
}

/** An answer counts as released when it has crossed the link and has come back. */
export async function measurePlain(place: PlainPlace, seconds: number): Promise<Sample> {
  const stream = connect(place.streamPort, place.host)
  const echo = connect({ port: place.echoPort, host: place.host, noDelay: true })
  await Promise.all([once(stream, 'connect'), once(echo, 'connect')])
  const block = Buffer.alloc(WRITE_BYTES)
  const send = (error?: Error | null): void => void (error ?? stream.write(block, send))
  send()
  const [sentAt, exchanges]: [number[], Exchange[]] = [[], []]
  const timer = setInterval(() => {
    sentAt.push(performance.now())
    echo.write(block.subarray(0, PAYLOAD_BYTES))
  }, REQUEST_INTERVAL_MS)
  echo.on('data', () => {
    for (const at of sentAt.slice(exchanges.length, Math.floor(echo.bytesRead / PAYLOAD_BYTES))) {
      exchanges.push({ askedAt: at, answeredAt: at, releasedAt: performance.now() })
    }
  })
  try {
    return await takeSample({ exchanges, writtenBytes: () => stream.bytesWritten }, seconds)
  } finally {
    clearInterval(timer)
    for (const socket of [stream, echo]) socket.resetAndDestroy()
  }
}
