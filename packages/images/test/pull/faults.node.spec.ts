/** Tests pulls against loopback servers with faults that docker-registry cannot produce. */
import { readdir } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { DOCUMENT_BYTES_MAX } from '../../src/core/oci.ts'
import { REDIRECTS_MAX } from '../../src/pull/http.ts'
import { TRIES_MAX } from '../../src/pull/pull.ts'
import { Blobs } from '../archive-kit.ts'
import { newFolder, SHOP, SHOP_FILES } from '../container-kit.ts'
import { BASIC, LOGIN, pulled, serve } from './pull-kit.ts'

const blobs = new Blobs()
const { manifest, config, layers } = blobs.image(SHOP)
const [layer = config] = layers

function contentFor({ url = '' }: IncomingMessage): Buffer {
  return blobs.get([config, ...layers].find(({ digest }) => url.includes(digest)) ?? manifest)
}

test('sends no credentials to a redirect target, even if it asks for them', async () => {
  const seen = new Set<string | undefined>()
  let status = 200
  const storage = await serve((request, response) => {
    seen.add(request.headers.authorization)
    const challenge = `Bearer realm="http://${request.headers.host}/token"`
    response.writeHead(status, { 'www-authenticate': challenge }).end(contentFor(request))
  })
  const host = await serve(({ url = '', headers }, response) => {
    const location = url.startsWith('/v2') ? `/moved${url}` : `http://${storage}${url}?key=secret`
    if (headers.authorization === BASIC) response.writeHead(307, { location }).end()
    else response.writeHead(401, { 'www-authenticate': 'Basic' }).end()
  })
  expect(await pulled(`${host}/shop`, { login: LOGIN })).toEqual(SHOP_FILES)
  const onProgress = (): void => void (status = 401)
  await expect(pulled(`${host}/shop`, { login: LOGIN, onProgress })).rejects.toThrow(
    /^(?!.*secret).*HTTP 401/,
  )
  expect([...seen]).toEqual([undefined])
})

test('pulls with anonymous single-use tokens', async () => {
  let count = 0
  const host = await serve((request, response) => {
    if (request.url?.startsWith('/token')) response.end(`{"token":"${count}"}`)
    else if (request.headers.authorization === `Bearer ${count++}`)
      response.end(contentFor(request))
    else response.writeHead(401, { 'www-authenticate': 'Bearer realm="/token"' }).end()
  })
  expect(await pulled(`${host}/shop`)).toEqual(SHOP_FILES)
})

test.each([
  [302, REDIRECTS_MAX, /redirects more than 10 times/],
  [429, TRIES_MAX - 1, /answers HTTP 429/],
])('tolerates status %i up to the limit, and then fails', async (status, count, message) => {
  let left = count
  const host = await serve((request, response) => {
    if (left-- > 0) response.writeHead(status, { location: '/again' }).end()
    else response.end(contentFor(request))
  })
  expect(await pulled(`${host}/shop`)).toEqual(SHOP_FILES)
  left = count + 1
  await expect(pulled(`${host}/shop`)).rejects.toThrow(message)
})

test.each([200, 206])('resumes an interrupted layer with status %i', async (status) => {
  const ranges: (string | undefined)[] = []
  const host = await serve((request, response) => {
    const content = contentFor(request)
    if (content !== blobs.get(layer)) return void response.end(content)
    const tries = ranges.push(request.headers.range)
    if (tries === 1) response.end(content.subarray(0, 9))
    else if (tries === 2) response.destroy()
    else response.writeHead(status).end(content.subarray(status === 206 ? 9 : 0))
  })
  expect(await pulled(`${host}/shop`)).toEqual(SHOP_FILES)
  expect(ranges).toEqual([undefined, 'bytes=9-', 'bytes=9-'])
})

test.each([
  ['another manifest', manifest, manifest.size, /the registry sends sha256:/],
  ['too long a manifest', manifest, DOCUMENT_BYTES_MAX + 1, /sends more than 4194304 bytes/],
  ['another configuration', config, config.size, /does not match its content/],
  ['another layer', layer, layer.size, /a layer has the digest/],
  ['too long a layer', layer, layer.size + 1, /sends more than/],
])('rejects %s, and leaves no files', async (_name, part, bytes, message) => {
  const host = await serve((request, response) => {
    response.end(request.url?.includes(part.digest) ? Buffer.alloc(bytes) : contentFor(request))
  })
  const home = await newFolder()
  const folder = join(home, 'image')
  await expect(pulled(`${host}/shop@${manifest.digest}`, { folder })).rejects.toThrow(message)
  expect(await readdir(home)).toEqual([])
})

test('accepts an image of bytesMax, and rejects one byte more', async () => {
  const name = `${await serve((request, response) => response.end(contentFor(request)))}/shop`
  const bytesMax = layers.reduce((sum, { size }) => sum + size, 0)
  expect(await pulled(name, { bytesMax })).toEqual(SHOP_FILES)
  await expect(pulled(name, { bytesMax: bytesMax - 1 })).rejects.toThrow(/bytes, more than/)
})

test.each(['before', 'within'])(
  'a stall %s a response ends by timeout or abort signal',
  async (when) => {
    let onAsked = (): void => {}
    const host = await serve((_request, response) => {
      if (when === 'within') response.write('{')
      onAsked()
    })
    await expect(pulled(`${host}/shop`, { silenceMs: 20, isPlainHttp: true })).rejects.toThrow(
      'silent for 0.02 s',
    )
    const stop = new AbortController()
    onAsked = () => {
      stop.abort(new Error('enough'))
    }
    await expect(pulled(`${host}/shop`, { signal: stop.signal })).rejects.toThrow(/^enough$/)
  },
)
