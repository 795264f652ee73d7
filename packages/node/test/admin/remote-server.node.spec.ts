/** Tests what the command routes give to callers from the network before they have an input. */
import { once } from 'node:events'
import { createServer, type IncomingMessage, request } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'
import { ForbiddenError, NAMES_HEADER, type RemoteCaller } from '@mycelium/component'
import { FramedSocket } from '@mycelium/component/conversation'
import { expect, it, onTestFinished, vi } from 'vitest'
import { serveRemote } from '@mycelium/component/host'
import { BUILT_IN } from '../../src/composition.ts'

/** A key is named `PERSON/KEY`. The person `guest` has no role that lets it read. */
function callerOf(name: string): RemoteCaller {
  const [owner = name] = name.split('/')
  return {
    name,
    owner,
    address: '',
    screen: ({ on }) => {
      if (owner === 'guest' && on !== 'self') throw new ForbiddenError('it needs read')
    },
    admit: () => Promise.reject(new Error('the test executes commands itself')),
  }
}

async function serve() {
  const server = createServer()
  const refused: string[] = []
  serveRemote(server, {
    composition: BUILT_IN,
    execute: async () => ({}),
    checks: () => [],
    metrics: () => [],
    names: () => new Map([['id', 'pi']]),
    authenticate: async ({ headers }) => ({ caller: callerOf(`${headers.from}`), headers: {} }),
    screen: (name, caller) => {
      try {
        caller.screen(BUILT_IN.commands.get(name)!.spec.access!)
      } catch (error) {
        refused.push(caller.name)
        throw error
      }
    },
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const { port } = server.address() as AddressInfo
  const send = async (method: 'POST' | 'CONNECT', name: string, from: string) => {
    const headers = { from, [NAMES_HEADER]: 'yes' }
    const path = `/v1/commands/${name}`
    const sent = request({ host: '127.0.0.1', port, method, path, headers, agent: false }).end()
    const answer = await once(sent, method === 'POST' ? 'response' : 'connect')
    const [response, socket = response.socket, head] = answer as [IncomingMessage, Socket?, Buffer?]
    onTestFinished(() => void socket.destroy())
    const firstFrame = () => new FramedSocket(socket, head ?? Buffer.alloc(0)).read()
    return { names: response.headers[NAMES_HEADER], socket, firstFrame }
  }
  return { send, refused }
}

it('a stream counts for its person before its input arrives, whatever the key', async () => {
  const { send, refused } = await serve()
  const open = (from: string) => send('CONNECT', 'image.upload', from)
  const silent = await Promise.all(Array.from({ length: 16 }, (_, key) => open(`ann/${key}`)))
  expect(await (await open('ann/more')).firstFrame()).toMatchObject({
    content: { error: { message: expect.stringContaining('ann runs 16 commands already') } },
  })
  await open('bob')
  expect(refused).toEqual(['ann/more'])
  silent[0]?.socket.destroy()
  await vi.waitUntil(async () => {
    refused.length = 0
    await open('ann/more')
    return refused.length === 0
  }, 30_000)
})

it('a command that is not streamed takes no stream', async () => {
  const { send } = await serve()
  expect(await (await send('CONNECT', 'access.whoami', 'guest')).firstFrame()).toMatchObject({
    content: { error: { code: 'ERR_NODE_USAGE' } },
  })
})

it('only a caller whose role allows the command learns the names of the nodes', async () => {
  const { send } = await serve()
  expect((await send('POST', 'nodes', 'ann')).names).toBe('id=pi')
  expect((await send('CONNECT', 'image.upload', 'ann')).names).toBe('id=pi')
  expect((await send('POST', 'nodes', 'guest')).names).toBeUndefined()
  expect((await send('CONNECT', 'image.upload', 'guest')).names).toBeUndefined()
  expect((await send('POST', 'access.whoami', 'guest')).names).toBeUndefined()
})
