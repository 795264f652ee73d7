import { once } from 'node:events'
import { createServer } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'
import { EngineApi, EngineConnections } from '../../../src/engine/api/engine-api.ts'
import { keptContainer } from '../../../src/engine/api/kept-container.ts'

it('creates one container for two callers, although it is listed late', async () => {
  const names: (string | null)[] = []
  let listCount = 0
  await using server = createServer(({ method, url = '' }, response) => {
    const end = (status: number, body: object) =>
      void response.writeHead(status).end(JSON.stringify(body))
    if (method === 'GET') return end(200, ++listCount > 3 ? [{ Id: '1' }] : [])
    const name = new URL(url, 'http://engine').searchParams.get('name')
    if (name !== null && names.includes(name)) return end(409, { message: 'the name is in use' })
    end(201, { Id: String(names.push(name)) })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  const connections = new EngineConnections(async () => connect(port, '127.0.0.1'))
  onTestFinished(() => connections.destroy())
  const api = new EngineApi(connections, new AbortController().signal)
  const ids = await Promise.all([1, 2].map(() => keptContainer(api, 'probe', {})))
  expect([ids, names]).toEqual([['1', '1'], ['probe']])
})
