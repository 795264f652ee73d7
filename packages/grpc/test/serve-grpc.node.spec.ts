import { once } from 'node:events'
import { createServer as createHttpServer } from 'node:http'
import { connect, constants } from 'node:http2'
import { type AddressInfo, createServer, type Server } from 'node:net'
import { Client, credentials } from '@grpc/grpc-js'
import { expect, it, onTestFinished } from 'vitest'
import {
  answerJson,
  GrpcError,
  message,
  type Methods,
  serveGrpc,
  streaming,
  string,
  unary,
} from '../src/index.ts'

const Text = message({ text: [1, string] })
const BYTES_MAX = 100_000
const encode = (text: string): Buffer => Text.encode({ text })
const decode = (bytes: Buffer): string => Text.decode(bytes).text

function echo({ text }: { readonly text: string }): { readonly text: string } {
  if (text === 'refuse') throw new GrpcError('NOT_FOUND', '100 % weg: ü\n')
  if (text === 'break') throw new Error('broken')
  return { text }
}

const ECHOES: Methods = {
  '/one': unary(Text, Text, echo),
  '/many': streaming(Text, Text, async (call) => {
    for await (const request of call.requests) {
      call.send({ text: 'next' })
      call.send(echo(request))
    }
  }),
}

async function listen(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

async function clientOf(methods: Methods, options = {}): Promise<Client> {
  const init = { requestBytesMax: BYTES_MAX }
  const address = await listen(createServer((socket) => serveGrpc(socket, methods, init)))
  const client = new Client(address, credentials.createInsecure(), {
    'grpc.enable_http_proxy': 0,
    ...options,
  })
  onTestFinished(() => client.close())
  return client
}

function ask(client: Client, path: string, text: string): Promise<unknown> {
  return new Promise((resolve) => {
    client.makeUnaryRequest(path, encode, decode, text, (error, answer) => {
      resolve(error ? [error.code, error.details] : answer)
    })
  })
}

it('responds to calls, returns error statuses, and limits the request size', async () => {
  const client = await clientOf(ECHOES)
  const longest = 'x'.repeat(BYTES_MAX - 4)
  expect(await ask(client, '/one', '')).toBe('')
  expect(await ask(client, '/one', longest)).toBe(longest)
  expect(await ask(client, '/one', `${longest}x`)).toEqual([8, expect.stringContaining('100001')])
  expect(await ask(client, '/one', 'refuse')).toEqual([5, '100 % weg: ü\n'])
  expect(await ask(client, '/one', 'break')).toEqual([2, 'broken'])
  expect(await ask(client, '/none', '')).toEqual([12, '/none is not served here'])
  const packing = await clientOf(ECHOES, { 'grpc.default_compression_algorithm': 2 })
  expect(await ask(packing, '/one', 'a')).toEqual([12, 'compressed messages are not supported'])
})

it('streams in order, and ends with a status', async () => {
  const client = await clientOf(ECHOES)
  const texts = Array.from({ length: 100 }, (_, at) => `${at}`.repeat(at * 300))
  const call = client.makeBidiStreamRequest('/many', encode, decode)
  for (const text of texts) call.write(text)
  expect(await call.end().toArray()).toEqual(texts.flatMap((text) => ['next', text]))
  const refused = client.makeBidiStreamRequest('/many', encode, decode)
  refused.write('refuse')
  await expect(refused.toArray()).rejects.toMatchObject({ code: 5 })
})

it("aborts a handler's signal when the caller cancels", async () => {
  const begun = Promise.withResolvers<AbortSignal>()
  const wait = unary(Text, Text, async (request, { signal }) => {
    begun.resolve(signal)
    await once(signal, 'abort')
    return request
  })
  const client = await clientOf({ ...ECHOES, '/wait': wait })
  const call = client.makeUnaryRequest('/wait', encode, decode, '', () => {})
  const signal = await begun.promise
  call.cancel()
  await once(signal, 'abort')
  expect(await ask(client, '/one', 'still')).toBe('still')
})

it('keeps a connection whose client cancels thousands of calls', async () => {
  const address = await listen(createServer((socket) => serveGrpc(socket, ECHOES)))
  const session = connect(`http://${address}`).on('error', () => {})
  onTestFinished(() => session.destroy())
  const open = async () => {
    const stream = session.request({ ':method': 'POST', ':path': '/many' })
    await once(stream, 'response')
    return stream
  }
  const watch = await open()
  for (let round = 0; round < 6; round++) {
    const calls = await Promise.all(Array.from({ length: 500 }, open))
    for (const call of calls) call.close(constants.NGHTTP2_CANCEL)
  }
  await open()
  const [trailers] = await once(watch.resume().end(), 'trailers')
  expect(trailers).toMatchObject({ 'grpc-status': '0' })
})

it('serves the same methods as JSON over HTTP', async () => {
  const server = createHttpServer((request, response) => {
    void answerJson(ECHOES[request.url ?? ''], { request, response }, { requestBytesMax: 20 })
  })
  const address = await listen(server)
  const post = async (path: string, body: string): Promise<string> => {
    const response = await fetch(`http://${address}${path}`, { method: 'POST', body })
    return `${response.status} ${await response.text()}`
  }
  expect(await post('/one', '{"text":"a"}')).toBe('200 {"text":"a"}')
  expect(await post('/one', '')).toBe('200 {}')
  expect(await post('/one', '{"text":1}')).toMatch(/^400 .*text is wanted, got 1/)
  expect(await post('/one', '{')).toMatch(/^400 .*not JSON/)
  expect(await post('/one', ' '.repeat(41))).toMatch(/^429 .*41 bytes, at most 40/)
  expect(await post('/none', '')).toMatch(/^501 /)
  expect(await post('/many', '{"text":"refuse"}')).toMatch(
    /^200 {"result":{"text":"next"}}\n{"error":{"grpc_code":5,"http_code":404,/,
  )
})
