/** Tests how HTTP witnesses handle misbehaving servers. */
import type { RequestListener } from 'node:http'
import { inspect } from 'node:util'
import { PLACE_FILE_BYTES_MAX } from '@mycelium/interface'
import { afterAll, describe, expect, it, vi } from 'vitest'
import { BUSY_TRIES_MAX, CALLS_MAX } from '../src/constants.ts'
import { openPlace } from '../src/index.ts'
import type { PlaceInit } from '../src/index.ts'
import { login } from '@mycelium/test-support/place-servers'
import { serve } from './stand-ins.ts'

const S3 = 's3://garden?endpoint=http://HOST'
const data = Uint8Array.of(1)
const stack = new AsyncDisposableStack()
afterAll(() => stack.disposeAsync())

async function placeAt(form: string, listener: RequestListener, init: PlaceInit = { login }) {
  const host = `127.0.0.1:${await serve(stack, listener)}`
  return stack.use(openPlace(form.replace('HOST', host), init))
}

describe.each([S3, 'dav://HOST/garden', 'http://HOST/garden'])('%s', (form) => {
  it('does not follow redirects', async () => {
    const elsewhere = vi.fn<RequestListener>((_, response) => response.end())
    const location = `http://127.0.0.1:${await serve(stack, elsewhere)}/`
    const place = await placeAt(form, (_, response) => response.writeHead(307, { location }).end())
    await expect(place.read('a')).rejects.toThrow('use the address to which it redirects')
    await expect(place.create('a', data)).rejects.toThrow('witness ')
    expect(elsewhere).not.toHaveBeenCalled()
  })

  it('does not leak credentials, even if the server echoes them', async () => {
    const words = `${login.user} ${login.password}`
    const place = await placeAt(form, (_, response) => response.writeHead(403, words).end(words))
    const error: unknown = await place.read('a').catch((thrown: unknown) => thrown)
    const shown = inspect([place, error], { depth: 9, showHidden: true })
    expect(shown).toContain('ERR_PLACE_DENIED')
    expect(shown).not.toMatch(new RegExp(`${login.user}|${login.password}|Basic`))
  })

  it('does not read credentials from the environment', async () => {
    vi.stubEnv('AWS_ACCESS_KEY_ID', 'made-up').stubEnv('AWS_SECRET_ACCESS_KEY', 'made-up')
    stack.defer(() => void vi.unstubAllEnvs())
    const place = await placeAt(form, ({ headers }, out) => out.end(headers.authorization), {})
    expect(await place.read('a')).toHaveLength(0)
  })

  it('rejects oversized, truncated and stalled responses', async () => {
    const much = await placeAt(form, (_, out) => out.end(Buffer.alloc(PLACE_FILE_BYTES_MAX + 1)))
    await expect(much.read('a')).rejects.toThrow('has more than')
    const part = await placeAt(form, (_, out) => out.write('half', () => out.destroy()))
    await expect(part.read('a')).rejects.toMatchObject({ code: 'ERR_PLACE_UNAVAILABLE' })
    const silent = await placeAt(form, (_, out) => out.write('half'), { timeoutMs: 50 })
    await expect(silent.read('a')).rejects.toThrow('no response in 0.05 s')
  })
})

it.each([
  [404, 'NoSuchBucket', '404 (NoSuchBucket)'],
  [404, '', '404 (Not Found)'],
  [400, 'AuthorizationHeaderMalformed', 'is &region= right?'],
  [403, 'RequestTimeTooSkewed', 'set the clock'],
  [403, 'AccessDenied', 's3:ListBucket'],
  [403, 'QuotaExceeded', 'is full'],
  [507, '', 'is full'],
])('%i %s is not treated as a missing file', async (status, code, words) => {
  const place = await placeAt(S3, (_, out) => out.writeHead(status).end(`<Code>${code}</Code>`))
  await expect(place.read('a')).rejects.toThrow(words)
})

it('a 409 conflict is inconclusive, and is retried a limited number of times', async () => {
  const answers = [409, 412, ...Array.from({ length: BUSY_TRIES_MAX }, () => 409)]
  const place = await placeAt(S3, (_, out) => out.writeHead(answers.shift() ?? 200).end())
  expect(await place.create('a', data)).toBe(false)
  await expect(place.create('a', data)).rejects.toMatchObject({ code: 'ERR_PLACE_UNAVAILABLE' })
  expect(answers).toEqual([])
})

it.each([429, 500, 502, 503, 504])('retries each kind of request after %i', async (status) => {
  let count = 0
  const place = await placeAt(S3, (_, out) => out.writeHead(++count % 2 ? status : 200).end(data))
  expect([await place.create('a', data), await place.read('a')]).toEqual([true, data])
  await place.write('b', data)
  await place.remove('b')
  expect(count).toBe(8)
})

it('reports that a store has no conditional PUT', async () => {
  const place = await placeAt(S3, (_, out) => out.writeHead(501).end('<Code>NotImplemented</Code>'))
  await expect(place.create('a', data)).rejects.toThrow('no conditional PUT')
})

it.each([
  ['eu-west-1', '&region=eu-west-1'],
  ['run this', 'is &region= right?'],
])("reports the bucket's region only if it is valid: %s", async (region, words) => {
  const headers = { 'x-amz-bucket-region': region }
  const place = await placeAt(S3, (_, out) => out.writeHead(301, headers).end())
  await expect(place.read('a')).rejects.toThrow(words)
})

it('retries when the server has closed a keep-alive connection', async () => {
  let count = 0
  const place = await placeAt(S3, (_, out) => (++count === 2 ? out.destroy() : out.end(data)))
  expect([await place.read('a'), await place.read('a'), count]).toEqual([data, data, 3])
})

it('reports that a server does not support TLS', async () => {
  const place = await placeAt('davs://HOST', (_, out) => out.end())
  await expect(place.read('a')).rejects.toThrow('it does not support TLS')
})

it('limits pending calls, and ends them on abort and on disposal', async () => {
  const place = await placeAt(S3, () => {}, { timeoutMs: 100_000 })
  const caller = new AbortController()
  const first = place.read('a', caller)
  const rest = Array.from({ length: CALLS_MAX - 1 }, () => place.read('a').catch(String))
  await expect(place.read('a')).rejects.toThrow(`${CALLS_MAX} calls are already pending`)
  caller.abort(new Error('enough'))
  await expect(first).rejects.toThrow('enough')
  await place[Symbol.asyncDispose]()
  expect([...new Set(await Promise.all(rest))]).toEqual([expect.stringContaining('is closed')])
})

it.each([
  ['MOVE', 504, false],
  ['MOVE', 403, true],
  ['PUT', 504, true],
])('deletes no directory whose MOVE may be pending: %s %i', async (failing, status, isDeleted) => {
  const methods: string[] = []
  const place = await placeAt('dav://HOST/garden', ({ method = '' }, out) => {
    methods.push(method)
    out.writeHead({ GET: 404, [failing]: status }[method] ?? 201).end()
  })
  await expect(place.create('a', data)).rejects.toThrow(`${status}`)
  expect(methods.includes('DELETE')).toBe(isDeleted)
})
