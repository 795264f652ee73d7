/** Serves the static files of the page, which hold no data of the network. */
import { extname } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { ASSETS } from '#assets'
import type { Exchange } from './exchange.ts'

const INDEX = 'index.html'
const TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
}

export class Assets {
  /** All responses share these bytes, so clients that do not read hold no copies. */
  readonly #bodies = new Map<string, Buffer>()

  serve({ request, response }: Exchange, path: string): void {
    const name = path.slice(1) || INDEX
    const [type, encoded] = [TYPES[extname(name)], ASSETS[name]]
    if (type === undefined || encoded === undefined) return void response.writeHead(404).end()
    const takesGzip = /\bgzip\b/.test(String(request.headers['accept-encoding']))
    response.writeHead(200, {
      'content-type': type,
      vary: 'accept-encoding',
      ...(takesGzip && { 'content-encoding': 'gzip' }),
      // Every other name has the hash of its content.
      ...(name !== INDEX && { 'cache-control': 'max-age=31536000, immutable' }),
    })
    const compressed = this.#cached(`${name}.gz`, () => Buffer.from(encoded, 'base64'))
    response.end(takesGzip ? compressed : this.#cached(name, () => gunzipSync(compressed)))
  }

  #cached(name: string, make: () => Buffer): Buffer {
    const body = this.#bodies.get(name) ?? make()
    this.#bodies.set(name, body)
    return body
  }
}
