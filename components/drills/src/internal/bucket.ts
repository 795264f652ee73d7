import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { setTimeout } from 'node:timers/promises'
import { PLACE_FILE_BYTES_MAX } from '@mycelium/interface'
import { type BucketState, FaultyBucket } from '../drill/faulty-bucket.ts'
import { aborted, tellParent, untilParentGone } from './parent.ts'

export interface BucketEvent {
  readonly type: 'listening'
  readonly port: number
}

/** Runs a drill's witness bucket until the parent ends. The parent sets its condition. */
export async function runBucket(
  { host }: { readonly host: string },
  signal: AbortSignal,
): Promise<number> {
  const ended = untilParentGone(signal)
  const bucket = new FaultyBucket((ms) => setTimeout(ms, undefined, { ref: false }))
  const server = createServer((request, response) => {
    serve(bucket, request, response).catch(() => response.destroy()) // the client has failed
  })
  process.on('message', (condition: BucketState) => (bucket.now = condition))
  await once(server.listen(0, host), 'listening')
  const { port } = server.address() as AddressInfo
  tellParent({ type: 'listening', port } satisfies BucketEvent)
  await aborted(ended)
  server.close().closeAllConnections()
  return 0
}

async function serve(
  bucket: FaultyBucket,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const { method = '', url: path = '', headers, socket } = request
  const isBounded = Number(headers['content-length'] ?? 0) <= PLACE_FILE_BYTES_MAX
  if (!isBounded || headers['transfer-encoding']) return void response.writeHead(413).end()
  const asked = { from: socket.remoteAddress, method, path, body: await buffer(request) }
  const { status, body } = await bucket.answer({ ...asked, isCreation: 'if-none-match' in headers })
  response.writeHead(status).end(body)
}
