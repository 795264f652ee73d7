/** HTTP clients and services for tests of endpoints. */
import {
  type Agent,
  type IncomingMessage,
  type OutgoingHttpHeaders,
  request,
  type RequestListener,
} from 'node:http'
import { text } from 'node:stream/consumers'
import type { Endpoint } from '../src/index.ts'
import { connectTo, HOST, listenTcp, portOf, type Service, type World } from './endpoint-kit.ts'

export interface Ask {
  readonly method?: string
  readonly path?: string
  readonly headers?: OutgoingHttpHeaders
  readonly body?: string | Buffer
  readonly agent?: Agent
}
export interface Answer {
  readonly status: number | undefined
  readonly headers: IncomingMessage['headers']
  readonly body: string
}

export async function ask(endpoint: Endpoint, init: Ask = {}): Promise<Answer> {
  const { body, ...options } = init
  const answer = await new Promise<IncomingMessage>((resolve, reject) => {
    const asked = request({ host: HOST, port: portOf(endpoint), ...options }, resolve)
    asked.once('error', reject)
    asked.end(body)
  })
  return { status: answer.statusCode, headers: answer.headers, body: await text(answer) }
}

/** Sends raw bytes, and returns everything received until the connection ends. */
export async function askRaw(endpoint: Endpoint, bytes: string): Promise<string> {
  const socket = await connectTo(endpoint)
  socket.write(bytes, 'latin1')
  const chunks: Buffer[] = []
  for await (const chunk of socket as AsyncIterable<Buffer>) chunks.push(chunk)
  return Buffer.concat(chunks).toString('latin1')
}

export const named: (name: string) => RequestListener = (name) => (_, response) =>
  response.end(name)
/**
 * Starts a service that records each request line in `heads`, and then closes the connection. It
 * responds only if `answer` is given.
 */
export async function listenSilent(heads: string[], answer?: string): Promise<Service> {
  return await listenTcp((socket) => {
    socket.once('data', (head: Buffer) => {
      heads.push(head.toString('latin1').split('\r\n')[0] ?? '')
      if (answer === undefined) socket.destroy()
      else socket.write(answer, () => socket.resetAndDestroy())
    })
  })
}
export async function openHttp(world: World): Promise<Endpoint> {
  return await world.endpoint({ protocol: 'http' })
}
