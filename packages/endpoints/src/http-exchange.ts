import type { IncomingMessage, ServerResponse } from 'node:http'
import { ResponseParser } from './response-parser.ts'
import { endToEndHeaders, rawHead } from './http-headers.ts'
import type { Client } from './kept-streams.ts'
import type { MuxStream } from './mux-stream.ts'
import type { KeptBody } from './request-body.ts'

/** Methods that have no body by default. Other methods get `Content-Length: 0` instead. */
const WITHOUT_BODY: readonly string[] = ['GET', 'HEAD', 'DELETE', 'OPTIONS', 'TRACE']

/** A response's last part up to this size is sent as text, which Node joins with the headers. */
const SHORT_BYTES_MAX = 2_048

export interface ExchangeInit {
  /** An idle stream to the instance. */
  readonly stream: MuxStream
  readonly client: Client
  readonly request: IncomingMessage
  readonly response: ServerResponse
  readonly body: KeptBody
  /** If true, the instance is asked to close the connection after its response. */
  readonly isLast: boolean
  /** Called when the response headers have arrived. */
  readonly onResponse: () => void
}

/**
 * Forwards one request to an instance and its response to the client. Resolves when the whole
 * response is written, with true if the stream can be reused. On failure, it destroys the stream
 * and rejects.
 */
export async function exchange(init: ExchangeInit): Promise<boolean> {
  const { stream, client, request, response, onResponse } = init
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  const reader = new ResponseParser(request.method ?? '', ({ status, reason, rawHeaders }) => {
    onResponse()
    response.writeHead(status, reason, endToEndHeaders(rawHeaders))
  })
  const take = (bytes: Buffer): void => {
    try {
      const parts = reader.read(bytes)
      const last = reader.isWhole && bytes.length <= SHORT_BYTES_MAX ? parts.pop() : undefined
      for (const part of parts) {
        const onWritten = part === parts.at(-1) ? stream.recycler(bytes) : undefined
        if (!response.write(part, onWritten)) stream.pause()
      }
      if (reader.isWhole) finish(last)
    } catch (error) {
      stream.destroy(error as Error)
    }
  }
  const finish = (last?: Buffer): void => {
    response.end(last?.toString('latin1'), 'latin1')
    resolve()
  }
  const end = (): void => {
    reader.end()
    if (reader.isWhole) finish()
    else fail()
  }
  const fail = (): void => {
    const when = response.headersSent ? 'within its' : 'without an'
    reject(stream.errored ?? new Error(`the instance closed ${when} answer`))
  }
  const resume = (): void => void stream.resume()
  stream.on('data', take).on('end', end).on('close', fail)
  response.on('drain', resume).on('close', fail)
  // Older Node versions do not close a queued (pipelined) response when its connection closes.
  const isQueued = response.socket === null
  if (isQueued) client.addEventListener('abort', fail)
  const stopSending = ask(init)
  if (!stream.readable) fail()
  try {
    await promise
    return !init.isLast && !reader.isLast && stream.unreadBytes === 0
  } catch (error) {
    stream.destroy()
    throw error
  } finally {
    stopSending?.()
    if (isQueued) client.removeEventListener('abort', fail)
    response.off('drain', resume).off('close', fail)
    stream.off('data', take).off('end', end).off('close', fail).resume()
  }
}

/**
 * Sends the request.
 * @returns if the body is still arriving, a function that discards the rest
 */
function ask({ stream, request, body, isLast }: ExchangeInit): (() => void) | undefined {
  const headers = endToEndHeaders(request.rawHeaders, ['content-length', 'expect'])
  const framed = framing(request, body)
  headers.push(...framed, 'Connection', isLast ? 'close' : 'keep-alive')
  const isChunked = framed.includes('chunked')
  const send = (chunk: Buffer): void => {
    stream.cork()
    if (isChunked) stream.write(`${chunk.byteLength.toString(16)}\r\n`)
    if (!stream.write(chunk)) request.pause()
    if (isChunked) stream.write('\r\n')
    stream.uncork()
  }
  stream.cork()
  stream.write(rawHead(`${request.method} ${request.url} HTTP/1.1`, headers))
  for (const chunk of body.chunks) send(chunk)
  if (body.isWhole) return void stream.uncork()
  const resume = (): void => void request.resume()
  const end = (): void => {
    if (isChunked) stream.write('0\r\n\r\n')
  }
  stream.on('drain', resume)
  if (request.readableEnded) end()
  else request.on('data', send).on('end', end).resume()
  process.nextTick(() => stream.uncork()) // send buffered body data with the headers
  return () => void request.off('data', send).off('end', end).resume()
}

/** Returns at most one framing header for the body, whatever headers the client sent. */
function framing(incoming: IncomingMessage, { chunks, isWhole }: KeptBody): string[] {
  const { 'transfer-encoding': encoding, 'content-length': length } = incoming.headers
  if (encoding !== undefined && !isWhole) return ['Transfer-Encoding', 'chunked']
  if (encoding !== undefined) {
    const bytes = chunks.reduce((sum, { byteLength }) => sum + byteLength, 0)
    return ['Content-Length', String(bytes)]
  }
  if (length !== undefined) return ['Content-Length', length]
  return WITHOUT_BODY.includes(incoming.method ?? '') ? [] : ['Content-Length', '0']
}
