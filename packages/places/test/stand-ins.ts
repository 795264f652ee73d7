/** Fake servers that run in the test's process. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { bucketAt, login } from '@mycelium/test-support/place-servers'
import type { NewPlace } from '@mycelium/test-support/place-servers'
import type { Stack } from '@mycelium/test-support/server-process'

/** Starts an HTTP server on loopback and returns its port. */
export async function serve(stack: Stack, listener: RequestListener): Promise<number> {
  const server = createServer(listener).listen(0, '127.0.0.1')
  stack.defer(() => server.close().closeAllConnections())
  await once(server, 'listening')
  return (server.address() as AddressInfo).port
}

/** Answers ListObjectsV2, with two keys on a page. */
function listingOf(paths: readonly string[], url: string): string {
  const query = new URLSearchParams(url.slice(url.indexOf('?')))
  const prefix = query.get('prefix') ?? ''
  const keys = paths
    .map((path) => decodeURIComponent(path.slice('/garden/'.length)))
    .filter((key) => key.startsWith(prefix) && !key.includes('/', prefix.length))
  const start = Number(query.get('continuation-token'))
  return [
    `<IsTruncated>${start + 2 < keys.length}</IsTruncated>`,
    `<NextContinuationToken>${start + 2}</NextContinuationToken>`,
    ...keys.slice(start, start + 2).map((key) => `<Contents><Key>${key}</Key></Contents>`),
  ].join('')
}

/** Starts a fake with the part of S3 that we use. Only the real servers check signatures. */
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
      if (url.startsWith('/garden/?')) return response.end(listingOf([...objects.keys()], url))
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
