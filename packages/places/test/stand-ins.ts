/** Fake servers that run in the test's process. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { bucketAt, login } from './real-servers.ts'
import type { NewPlace } from './real-servers.ts'
import type { Stack } from './server-process.ts'

/** Starts an HTTP server on loopback and returns its port. */
export async function serve(stack: Stack, listener: RequestListener): Promise<number> {
  const server = createServer(listener).listen(0, '127.0.0.1')
  stack.defer(() => server.close().closeAllConnections())
  await once(server, 'listening')
  return (server.address() as AddressInfo).port
}

/**
 * Starts a fake with the part of S3 that a witness uses. Only the real servers check signatures.
 */
export async function startS3StandIn(stack: Stack, heedsCondition = true): Promise<NewPlace> {
  const objects = new Map<string, Buffer>()
  const port = await serve(stack, (request, response) => {
    const { method, url = '', headers } = request
    const refuse = (status: number, code: string) =>
      response.writeHead(status).end(`<Error><Code>${code}</Code></Error>`)
    void buffer(request).then((body) => {
      if (!headers.authorization?.includes(`=${login.user}/`)) return refuse(403, 'AccessDenied')
      if (!url.startsWith('/garden/')) return refuse(404, 'NoSuchBucket')
      const found = objects.get(url)
      if (method === 'GET') return found ? response.end(found) : refuse(404, 'NoSuchKey')
      const isTaken = found && heedsCondition && headers['if-none-match'] === '*'
      if (isTaken) return refuse(412, 'PreconditionFailed')
      if (method === 'PUT') objects.set(url, body)
      else objects.delete(url)
      return response.end()
    })
  })
  return bucketAt(port)
}
