/** A fake S3 server for the witness tests. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'

/** The subset of S3 that a witness uses, on loopback. Its bucket `careless` ignores conditions. */
export class TestStore implements Disposable {
  /** The only access key that it accepts. */
  key = ''
  readonly #objects = new Map<string, Buffer>()
  readonly #server = createServer((request, response) => {
    const { method, url = '', headers } = request
    const answer = (body: Buffer) => {
      const found = this.#objects.get(url)
      if (!headers.authorization?.includes(`=${this.key}/`)) return response.writeHead(403).end()
      if (method === 'GET') {
        return found ? response.end(found) : response.writeHead(404).end('<Code>NoSuchKey</Code>')
      }
      const isTaken = found && headers['if-none-match'] && !url.startsWith('/careless/')
      if (isTaken) return response.writeHead(412).end()
      if (method === 'PUT') this.#objects.set(url, body)
      else this.#objects.delete(url)
      return response.end()
    }
    buffer(request).then(answer, () => response.destroy())
  })

  async start(): Promise<void> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening')
  }

  urlOf(bucket: string): string {
    const { port } = this.#server.address() as AddressInfo
    return `s3://${bucket}?endpoint=http://127.0.0.1:${port}`
  }

  [Symbol.dispose](): void {
    this.#server.close().closeAllConnections()
  }
}
