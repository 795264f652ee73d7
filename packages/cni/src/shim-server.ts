import { once } from 'node:events'
import { rm } from 'node:fs/promises'
import { createServer, type Socket } from 'node:net'
import { REQUEST_BYTES_MAX, REQUESTS_MAX } from './constants.ts'
import { Refusal } from './errors.ts'
import {
  decodeRequest,
  encodeFailure,
  encodeSuccess,
  type InterfaceConfig,
  type ShimRequest,
} from './wire.ts'

type Handler = (request: ShimRequest) => Promise<InterfaceConfig | undefined>

/** Serves shim requests on a Unix socket. Its directory must be private to this user. */
export async function serveShim(path: string, handle: Handler): Promise<AsyncDisposable> {
  const callers = new Set<Socket>()
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    callers.add(socket)
    socket.on('close', () => callers.delete(socket))
    socket.on('error', () => {}) // a runtime that has given up sends DEL
    void answer(socket, handle).then((text) => socket.end(text))
  })
  server.maxConnections = REQUESTS_MAX
  await rm(path, { force: true })
  await once(server.listen(path), 'listening')
  return {
    async [Symbol.asyncDispose]() {
      for (const socket of callers) socket.destroy()
      await server[Symbol.asyncDispose]()
    },
  }
}

async function answer(socket: Socket, handle: Handler): Promise<string> {
  let request: ShimRequest | undefined
  try {
    const parts: Buffer[] = []
    socket.on('data', (part: Buffer) => socket.bytesRead > REQUEST_BYTES_MAX || parts.push(part))
    await once(socket, 'end')
    if (socket.bytesRead > REQUEST_BYTES_MAX)
      throw new Refusal('config', `the call is longer than ${REQUEST_BYTES_MAX} bytes`)
    request = decodeRequest(Buffer.concat(parts).toString())
    return encodeSuccess(request, await handle(request))
  } catch (error) {
    return encodeFailure(error, request?.version)
  }
}
