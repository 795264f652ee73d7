/** Tests the client against servers that misbehave. The bridge's tests use a real one. */
import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'
import { type FileStore, openFileStore } from '../src/index.ts'

async function storeAt(listener: RequestListener): Promise<FileStore> {
  const server = createServer(listener).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const restServer = `http://127.0.0.1:${(server.address() as AddressInfo).port}/garden`
  const store = openFileStore('the store', { restServer })
  onTestFinished(async () => {
    await store[Symbol.asyncDispose]()
    server.close()
  })
  return store
}

it('names a pack without its subdirectory, and repeats a read that is cut off', async () => {
  const paths: unknown[] = []
  const store = await storeAt(({ url }, response) => {
    if (paths.push(url) > 1) return void response.end('whole')
    response.writeHead(200, { 'content-length': 5 }).write('wh', () => response.destroy())
  })
  expect(String(await store.read('data/ab/abcd'))).toBe('whole')
  expect(paths).toEqual(['/garden/data/abcd', '/garden/data/abcd'])
})

it("quotes the server's reason only if it is one plain line", async () => {
  const store = await storeAt(({ method }, response) =>
    method === 'POST'
      ? response.writeHead(507).end('no room')
      : response.writeHead(403).end('\u001B[2J'),
  )
  await expect(store.write('config', Buffer.of(1))).rejects.toMatchObject({
    code: 'ERR_PLACE_FULL',
    message: 'witness the store is full: no room',
  })
  await expect(store.remove('config')).rejects.toThrow('403 (Forbidden)')
})

it.for(['nonsense', '{}', '[1]'])('refuses the listing %s', async (text) => {
  const store = await storeAt((_, response) => response.end(text))
  await expect(store.list('keys')).rejects.toThrow('its listing is no list of names')
})

it('refuses a server that is no HTTP URL', () => {
  expect(() => openFileStore('the store', { restServer: '/mnt' })).toThrow(RangeError)
})
