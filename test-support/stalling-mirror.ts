/** A package server on loopback that accepts requests and never completes a response. */
import { once } from 'node:events'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

export interface StallingMirror extends AsyncDisposable {
  /** The value of `APT_CONFIG` with which apt knows no other server, list or proxy. */
  readonly aptConfig: string
  /** An empty directory for the cache of guests. */
  readonly cacheFolder: string
  /** Resolves with the first connection once its request has arrived. */
  readonly requested: Promise<Socket>
  /** Ends all connections, and refuses new ones. */
  close(): void
}

export async function startStallingMirror(): Promise<StallingMirror> {
  const folder = await mkdtemp(join(tmpdir(), 'stalling-mirror-'))
  const at = (name: string): string => join(folder, name)
  const { promise: requested, resolve } = Promise.withResolvers<Socket>()
  const sockets: Socket[] = []
  const server = createServer((socket) => {
    sockets.push(socket)
    socket.on('error', () => {}) // apt is killed
    socket.once('data', () => resolve(socket))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  for (const name of ['empty', 'cache']) await mkdir(at(name))
  await writeFile(at('status'), '')
  await writeFile(at('sources.list'), `deb http://127.0.0.1:${port}/debian stable main\n`)
  const settings = {
    'Dir::Etc::sourcelist': at('sources.list'),
    'Dir::Etc::sourceparts': at('empty'),
    'Dir::Etc::parts': at('empty'),
    'Dir::Etc::main': at('status'),
    'Dir::State::lists': at('empty'),
    'Dir::State::status': at('status'),
    'Dir::Cache': folder,
    'Acquire::http::Proxy': 'DIRECT',
    'Acquire::Retries': '0',
  }
  const lines = Object.entries(settings).map(([name, value]) => `${name} "${value}";\n`)
  await writeFile(at('apt.conf'), lines.join(''))
  const close = (): void => {
    server.close()
    for (const socket of sockets) socket.destroy()
  }
  return {
    ...{ aptConfig: at('apt.conf'), cacheFolder: at('cache'), requested, close },
    [Symbol.asyncDispose]: async () => {
      close()
      await rm(folder, { recursive: true, force: true, maxRetries: 3 })
    },
  }
}
