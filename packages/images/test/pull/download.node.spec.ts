import { once } from 'node:events'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { downloadFile } from '../../src/index.ts'

test('a download follows redirects, and says why it ends early', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'images-'))
  let cut = (): void => {}
  const server = createServer(({ url = '' }, response) => {
    if (url.startsWith('/latest')) response.writeHead(302, { location: '/disk' }).end()
    else if (url === '/disk') response.end('content')
    else if (url.startsWith('/gone')) response.writeHead(404).end()
    else {
      response
        .writeHead(200, { 'content-length': 2 ** (url.startsWith('/cut') ? 21 : 37) })
        .write('a')
      cut = () => void response.destroy()
    }
  })
  onTestFinished(async () => {
    server.close().closeAllConnections()
    await rm(folder, { recursive: true })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  const get = (name: string): Promise<void> =>
    downloadFile(new URL(`http://127.0.0.1:${port}/${name}?secret`), {
      path: join(folder, name),
      onProgress: () => cut(),
    })
  await get('latest')
  expect(await readFile(join(folder, 'latest'), 'utf8')).toBe('content')
  await expect(get('gone')).rejects.toThrow(/gone could not be pulled: .* status 404/)
  await expect(get('cut')).rejects.toThrow('ECONNRESET, after 0 of 2 MiB')
  await expect(get('huge')).rejects.toThrow('it has more than')
})
