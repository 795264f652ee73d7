import { once } from 'node:events'
import { connect, type IncomingHttpHeaders } from 'node:http2'
import { createConnection } from 'node:net'
import { buffer } from 'node:stream/consumers'

/** A gRPC message begins with a compression flag and a 32-bit length. */
const PREFIX_BYTES = 5

/**
 * Makes one unary gRPC call over a Unix socket, and resolves to the encoded response. If the call
 * fails, the error has the gRPC code as `status` and a message such as `5: no such volume`.
 */
export async function callGrpc(socket: string, path: string, request: Buffer): Promise<Buffer> {
  const session = connect('http://localhost', { createConnection: () => createConnection(socket) })
  try {
    await once(session, 'connect')
    const stream = session.request({ ':method': 'POST', ':path': path })
    const headers: IncomingHttpHeaders = {}
    const record = (more: IncomingHttpHeaders): void => void Object.assign(headers, more)
    stream.on('response', record).on('trailers', record)
    const prefix = Buffer.alloc(PREFIX_BYTES)
    prefix.writeUInt32BE(request.length, 1)
    const response = await buffer(stream.end(Buffer.concat([prefix, request])))
    const status = Number(headers['grpc-status'])
    if (status === 0) return response.subarray(PREFIX_BYTES)
    const message = decodeURI(String(headers['grpc-message']))
    throw Object.assign(new Error(`${status}: ${message}`), { status })
  } finally {
    session.close()
  }
}
