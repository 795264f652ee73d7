/** Tests how a file store outlasts the failures that real servers are known for. */
import { hash } from 'node:crypto'
import type { RequestListener, ServerResponse } from 'node:http'
import { buffer } from 'node:stream/consumers'
import { createSystemClock } from '@mycelium/interface/system'
import { login } from '@mycelium/test-support/place-servers'
import { afterAll, expect, it } from 'vitest'
import { type FileStoreInit, openFileStore, openPlace } from '../src/index.ts'
import { serve } from './stand-ins.ts'

const [S3, DAV] = ['s3://garden?endpoint=http://HOST', 'dav://HOST/garden']
const data = Buffer.from('a pack')
const stack = new AsyncDisposableStack()
afterAll(() => stack.disposeAsync())

/** Opens a store whose pauses pass at once. `pauses` has their lengths. */
async function storeAt(form: string, listener: RequestListener, init: FileStoreInit = {}) {
  const url = form.replace('HOST', `127.0.0.1:${await serve(stack, listener)}`)
  const pauses: number[] = []
  const now = (): number => pauses.reduce((sum, ms) => sum + ms, 0)
  const schedule = (at: number, wake: () => void) => {
    pauses.push(at - now())
    queueMicrotask(wake)
    return () => {}
  }
  const clock = { ...createSystemClock(), now, schedule }
  const store = stack.use(openFileStore(url, { login, clock, isKnownToWork: true, ...init }))
  return { url, store, pauses }
}

type Fault = (out: ServerResponse) => unknown

const refuse =
  (status: number, code = '', headers = {}): Fault =>
  (out) =>
    out.writeHead(status, headers).end(`<Error><Code>${code}</Code></Error>`)
const cut: Fault = (out) =>
  out.writeHead(200, { 'content-length': 200 }).write('x'.repeat(100), () => out.destroy())

it.each<[string, string, Fault, number[]]>([
  ['a cut body', S3, cut, [1_000, 2_000]],
  ['503 with Retry-After', S3, refuse(503, 'SlowDown', { 'retry-after': '5' }), [5_000, 5_000]],
  ['400 RequestTimeout', S3, refuse(400, 'RequestTimeout'), [1_000, 2_000]],
  ...[423, 429, 502, 503].map((status): [string, string, Fault, number[]] => [
    `${status} of WebDAV`,
    DAV,
    refuse(status),
    [1_000, 2_000],
  ]),
])('reads again after %s', async (_, form, fault, expected) => {
  let count = 0
  const { store, pauses } = await storeAt(form, (__, out) =>
    ++count <= 2 ? fault(out) : out.end(data),
  )
  expect([await store.read('a'), pauses]).toEqual([data, expected])
})

it('reads again after a timeout', async () => {
  let count = 0
  const listener: RequestListener = (_, out) => ++count > 1 && out.end(data)
  const { store } = await storeAt(S3, listener, { timeoutMs: 200 })
  expect(await store.read('a')).toEqual(data)
})

it('writes again if WebDAV was too busy to create the directory', async () => {
  const statuses = [423, 409, 404]
  const { store, pauses } = await storeAt(DAV, (_, out) =>
    out.writeHead(statuses.shift() ?? 201).end(),
  )
  await store.write('data/a', data)
  expect(pauses).toEqual([1_000])
})

it('gives up after minutes, and then fails at once until the server has answered', async () => {
  let status = 502
  const { store, pauses } = await storeAt(DAV, (_, out) => out.writeHead(status).end())
  await expect(store.read('a')).rejects.toMatchObject({ code: 'ERR_PLACE_UNAVAILABLE' })
  expect(pauses.splice(0).reduce((sum, ms) => sum + ms)).toBe(543_000)
  await expect(store.read('a')).rejects.toThrow('502')
  expect(pauses).toEqual([])
  status = 404
  await store.read('a')
  status = 502
  await expect(store.read('a')).rejects.toThrow('502')
  expect(pauses).not.toEqual([])
})

it('repeats no refusal, no first call and no call of a witness', async () => {
  const denied = await storeAt(DAV, (_, out) => refuse(403)(out))
  await expect(denied.store.read('a')).rejects.toThrow('403')
  const wrong = await storeAt(DAV, (_, out) => refuse(502)(out), { isKnownToWork: false })
  await expect(wrong.store.read('a')).rejects.toThrow('502')
  await expect(stack.use(openPlace(wrong.url)).read('a')).rejects.toThrow('502')
  expect([denied.pauses, wrong.pauses]).toEqual([[], []])
})

it.each(['enough', 'is closed'])('ends a pause early: %s', async (words) => {
  const [caller, paused] = [new AbortController(), Promise.withResolvers<void>()]
  const clock = {
    ...createSystemClock(),
    now: () => 0,
    schedule: () => (paused.resolve(), () => {}),
  }
  const { store } = await storeAt(DAV, (_, out) => refuse(503)(out), { clock })
  const refused = expect(store.read('a', caller)).rejects.toThrow(words)
  await paused.promise
  if (words === 'enough') caller.abort(new Error(words))
  else await store[Symbol.asyncDispose]()
  await refused
})

it('writes to a bucket with Object Lock, which requires a checksum', async () => {
  const { store } = await storeAt(S3, (request, out) => {
    void buffer(request).then((body) =>
      request.headers['content-md5'] === hash('md5', body, 'base64')
        ? out.end()
        : refuse(400, 'InvalidRequest')(out),
    )
  })
  await expect(store.write('a', data)).resolves.toBeUndefined()
})

it.each([
  ['A checksum is required.', '(InvalidRequest: A checksum is required)'],
  [`The key ${login.user} is odd`, '(InvalidRequest)'],
  ['\u001B[2J', '(InvalidRequest)'],
])("quotes a bucket's explanation only if that is safe: %j", async (message, words) => {
  const body = `<Error><Code>InvalidRequest</Code><Message>${message}</Message></Error>`
  const { store } = await storeAt(S3, (_, out) => out.writeHead(400).end(body))
  await expect(store.write('a', data)).rejects.toThrow(words)
})
