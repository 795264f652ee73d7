/**
 * Serves a store by restic's REST protocol, versions 1 and 2, on streams that are already
 * authenticated. `GET /usage` is an addition.
 */
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import type { Clock, Logger } from '@mycelium/interface'
import { Serial } from '@mycelium/interface/serial'
import type { AppendOnlyStore } from './append-only-store.ts'
import { CONNECTIONS_MAX, HEADER_BYTES_MAX, IDLE_MS, PIPELINED_MAX } from './constants.ts'
import { isId, type Kind, KINDS, type StoreFile } from './layout.ts'
import { Refusal, refusalOf } from './refusal.ts'

const VERSION_1 = 'application/vnd.x.restic.rest.v1'
const VERSION_2 = 'application/vnd.x.restic.rest.v2'
/** The size of the pieces in which a file and a listing are sent. */
const CHUNK_BYTES = 256 * 1_024

interface Deps {
  readonly clock: Pick<Clock, 'now' | 'schedule'>
  readonly logger?: Logger
}

interface Connection {
  readonly stream: Duplex
  readonly serial: Serial
  pendingCount: number
  activeAt: number
}

interface Exchange {
  readonly request: IncomingMessage
  readonly response: ServerResponse
  /** Passes chunks on, and counts each as progress of the connection. */
  readonly watched: <Chunk>(chunks: AsyncIterable<Chunk>) => AsyncIterable<Chunk>
}

export class RestServer implements AsyncDisposable {
  readonly #deps: Deps
  readonly #store: AppendOnlyStore
  readonly #connections = new Map<Duplex, Connection>()
  /** It never listens, so its own time limits do not apply. */
  readonly #http = createServer({ maxHeaderSize: HEADER_BYTES_MAX, keepAliveTimeout: 0 })

  constructor(deps: Deps, store: AppendOnlyStore) {
    this.#deps = deps
    this.#store = store
    this.#http.on('request', (request, response) => this.#enqueue(request, response))
  }

  /** Serves the requests on a stream until it ends, and then closes it. */
  serve(stream: Duplex): void {
    const { clock } = this.#deps
    stream.on('error', () => {}) // The guest sees it too, and repeats its request.
    if (stream.destroyed || this.#connections.size >= CONNECTIONS_MAX) return void stream.destroy()
    const connection = { stream, serial: new Serial(), pendingCount: 0, activeAt: clock.now() }
    let cancel = (): void => {}
    const watch = (): void => {
      if (clock.now() >= connection.activeAt + IDLE_MS) stream.destroy()
      else cancel = clock.schedule(connection.activeAt + IDLE_MS, watch)
    }
    watch()
    this.#connections.set(stream, connection)
    stream.once('close', () => {
      cancel()
      void connection.serial.run(() => this.#connections.delete(stream))
    })
    this.#http.emit('connection', stream)
  }

  /** Ends all connections, and resolves when their requests have let go of the disk. */
  async [Symbol.asyncDispose](): Promise<void> {
    const ending = [...this.#connections.values()].map(async ({ stream, serial }) => {
      if (!stream.closed) await once(stream.destroy(), 'close').catch(() => {})
      await serial.run(() => {})
    })
    await Promise.all(ending)
  }

  #enqueue(request: IncomingMessage, response: ServerResponse): void {
    const { clock, logger } = this.#deps
    const connection = this.#connections.get(request.socket)
    if (connection === undefined || connection.pendingCount >= PIPELINED_MAX)
      return void request.socket.destroy()
    connection.pendingCount++
    async function* watched<Chunk>(chunks: AsyncIterable<Chunk>): AsyncIterable<Chunk> {
      for await (const chunk of chunks) {
        connection!.activeAt = clock.now()
        yield chunk
      }
    }
    void connection.serial.run(async () => {
      connection.activeAt = clock.now()
      try {
        if (!connection.stream.destroyed) await route(this.#store, { request, response, watched })
      } catch (error) {
        if (connection.stream.destroyed) return
        if (!(error instanceof Refusal)) logger?.log('warn', 'backup store failed', { error })
        if (response.headersSent) return void connection.stream.destroy()
        const { status, message } = refusalOf(error)
        // restic shows the reason phrase, and not the body.
        response.writeHead(status, message, { 'content-type': 'text/plain' }).end(message)
        request.resume()
      } finally {
        connection.pendingCount--
      }
    })
  }
}

async function route(store: AppendOnlyStore, exchange: Exchange): Promise<void> {
  const { request, response, watched } = exchange
  const { method, url = '', headers } = request
  await store.checkPresent()
  if (method === 'POST' && url === '/?create=true') return void response.end()
  if (method === 'GET' && url === '/usage')
    return void response.end(JSON.stringify(await store.usage()))
  // Nothing is decoded, and a path is made only of a known kind and of hexadecimal digits.
  const [, folder, id = ''] = /^\/([a-z]+)\/([0-9a-f]*)$/.exec(url) ?? []
  const kind = KINDS.find((one) => one === folder)
  if (method === 'GET' && kind && id === '') return await sendListing(store, kind, exchange)
  const file: StoreFile | undefined =
    url === '/config' ? { kind: 'config' } : kind && isId(id) ? { kind, id } : undefined
  if (file === undefined) throw new Refusal(400, 'a restic repository has no such path')
  if (method === 'GET' || method === 'HEAD') return await sendFile(store, file, exchange)
  if (method === 'DELETE') await store.remove(file)
  else if (method !== 'POST') throw new Refusal(405, 'the store has no such method')
  else if (headers['content-length'] === undefined)
    throw new Refusal(411, 'an upload must state its length')
  else {
    const chunks = watched<Buffer>(request.iterator({ destroyOnReturn: false }))
    await store.add(file, { sizeBytes: Number(headers['content-length']), chunks })
  }
  response.end()
}

async function sendListing(store: AppendOnlyStore, kind: Kind, exchange: Exchange): Promise<void> {
  const { request, response, watched } = exchange
  const hasSizes = request.headers.accept === VERSION_2
  async function* pieces(): AsyncIterable<string> {
    let [text, separator] = ['[', '']
    for await (const file of watched(store.list(kind))) {
      text += separator + JSON.stringify(hasSizes ? file : file.name)
      separator = ','
      if (text.length < CHUNK_BYTES) continue
      yield text
      text = ''
    }
    yield `${text}]`
  }
  response.writeHead(200, { 'content-type': hasSizes ? VERSION_2 : VERSION_1 })
  await pipeline(pieces(), response)
}

async function sendFile(
  store: AppendOnlyStore,
  file: StoreFile,
  exchange: Exchange,
): Promise<void> {
  const { request, response, watched } = exchange
  await using handle = await store.open(file)
  if (handle === undefined) throw new Refusal(404, 'there is no such file')
  const { size } = await handle.stat()
  // A server may ignore a range, and this one does for the forms that restic does not send.
  const [, first, last] = /^bytes=(\d{1,15})-(\d{1,15})?$/.exec(request.headers.range ?? '') ?? []
  const [start, end] = [Number(first ?? 0), Math.min(Number(last ?? Infinity), size - 1)]
  const isPart = first !== undefined && size > 0
  if (isPart && start > end) throw new Refusal(416, 'the file has no such range')
  response.writeHead(isPart ? 206 : 200, {
    'content-type': 'application/octet-stream',
    'content-length': isPart ? end - start + 1 : size,
    ...(isPart && { 'content-range': `bytes ${start}-${end}/${size}` }),
  })
  if (request.method === 'HEAD' || size === 0) return void response.end()
  const options = { start, end, highWaterMark: CHUNK_BYTES, autoClose: false }
  await pipeline(watched<Buffer>(handle.createReadStream(options)), response)
}
