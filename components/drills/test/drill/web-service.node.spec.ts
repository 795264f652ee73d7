import { once } from 'node:events'
import { freePorts } from '@mycelium/test-support/member-process'
import { expect, it } from 'vitest'
import { WebSocket } from 'ws'
import { areNumbered } from '../../src/drill/numbered-bytes.ts'
import { DOWNLOAD_BYTES, serveWeb } from '../../src/drill/web-service.ts'

it('serves its name, a numbered download and an echo, until it is ended', async () => {
  const [port = 0] = await freePorts(1)
  const end = new AbortController()
  const ready = Promise.withResolvers<void>()
  const serving = serveWeb({ name: 'one', port }, { signal: end.signal, isReady: ready.resolve })
  await Promise.race([ready.promise, serving])
  const address = `127.0.0.1:${port}`
  expect(await (await fetch(`http://${address}/`)).text()).toBe('one')

  const download = await fetch(`http://${address}/download`)
  expect(download.headers.get('content-length')).toBe(`${DOWNLOAD_BYTES}`)
  let offset = 0
  for await (const bytes of download.body!) {
    expect(areNumbered(bytes, offset)).toBe(true)
    if ((offset += bytes.length) > 2 ** 18) break
  }

  const socket = new WebSocket(`ws://${address}`)
  await once(socket, 'open')
  socket.send('hello')
  expect(String((await once(socket, 'message'))[0])).toBe('hello')
  socket.close()
  end.abort()
  await serving
  await expect(fetch(`http://${address}/`)).rejects.toThrow('fetch failed')
})
