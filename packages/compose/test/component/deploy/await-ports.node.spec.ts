import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'
import { deployedLines } from '../../../src/component/status/project-lines.ts'
import { ProjectStore } from '../../../src/component/store.ts'
import { PATIENCE_MS } from '../../../src/core/status/client-view.ts'
import { sourceOf } from '../../engine/engine-kit.ts'
import { name, ProjectsKit, useSharedState } from '../projects-kit.ts'

useSharedState()

const DRILL = 'mycelium drill failover'
const responding = (text: string) => (socket: Socket) => socket.on('data', () => socket.end(text))
const WEB = responding('HTTP/1.1 404 Not Found\r\n\r\n')

/** Lets a local server stand for the port that the project publishes. */
async function setUp(
  serve: (socket: Socket) => unknown,
  { target = 1_880, at = '127.0.0.1' } = {},
) {
  const requests: string[] = []
  const server = createServer((socket) => {
    socket.on('error', () => {}).on('data', (bytes) => requests.push(String(bytes)))
    serve(socket)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const { port } = server.address() as AddressInfo
  const kit = new ProjectsKit()
  kit.lan.range = '127.0.0.1-1'
  const ports = [`${port}:${port}/tcp`]
  const published = { vm: name, address: at, host: at, ports, urls: [`tcp://${at}:${port}`] }
  kit.before['house.list'] = () => {
    if (kit.vm) kit.lan.vms = [{ ...published, names: [], standbys: [], notes: [] }]
  }
  const source = sourceOf(
    { web: { ports: [{ published: `${port}`, target, protocol: 'tcp' }] } },
    { ports: [{ service: 'web', port, protocol: 'tcp' }] },
  )
  const open = () => once(server.listen(port, '127.0.0.1'), 'listening')
  return { kit, source, port, requests, open, close: () => server.close() }
}

it('waits for a port that opens late, and then shows its link and proposes the drill', async () => {
  const { kit, source, port, open, close } = await setUp(WEB)
  close()
  const deploying = kit.deploy(source)
  await kit.untilSaid(`waiting for an answer from port ${port}`)
  await open()
  const { project } = await kit.finish(deploying)
  expect(project).toMatchObject({ urls: [`http://127.0.0.1:${port}`], notes: [] })
  expect(deployedLines(project, true).join()).toContain(DRILL)
})

it('names a port that stays silent, and neither fails nor proposes the drill', async () => {
  const { kit, source, port, close } = await setUp(WEB)
  close()
  const startedAt = kit.clock.now()
  const { project } = await kit.finish(kit.deploy(source))
  expect(kit.clock.now() - startedAt).toBeGreaterThanOrEqual(PATIENCE_MS)
  expect(project.state).toBe('running')
  const text = deployedLines(project, true).join()
  expect(text).toContain(`Clients get no answer yet from port ${port}. To do: `)
  expect(text).toContain(`the label mycelium.optional-ports=${port} and deploy again`)
  expect(text).not.toContain(DRILL)

  const records = new ProjectStore(kit.deps)
  await records.change(await records.get(name, {}), () => ({ unused: [`port ${port}`] }), {})
  // Time stands still from here on, so a wait would never end.
  expect((await kit.deploy(source)).project.notes.join()).toContain('has never answered at')
})

it('does not wait for the port of a service that has done its work', async () => {
  const { kit, source, close } = await setUp(WEB)
  const both = { ...source, model: { services: { ...source.model.services, db: {} } } }
  await kit.deploy(both)
  close()
  kit.onWrite = () => kit.engine.change('web', { Status: 'exited', ExitCode: 0 })
  expect((await kit.deploy(both)).project).toMatchObject({ state: 'running', notes: [] })
})

it('does not probe an address on a subnet on which no node is', async () => {
  const { kit, source } = await setUp(WEB, { at: '0.0.0.0' })
  expect((await kit.deploy(source)).project.urls.join()).toMatch(/^tcp:/)
})

it.each([
  ['a web server', WEB, {}, 'http', 1],
  ['a server of HTTPS', responding('HTTP/1.1 400 Bad Request\r\n\r\n'), {}, 'tcp', 1],
  ['another server', responding('-ERR unknown command\r\n'), {}, 'tcp', 1],
  ['a server that greets', (socket: Socket) => socket.write('SSH-2.0-x\r\n'), {}, 'tcp', 0],
  ['a database', WEB, { target: 5_432 }, 'tcp', 0],
])('asks %s at most once for HTTP', async (_, serve, init, scheme, requestCount) => {
  const { kit, source, port, requests } = await setUp(serve, init)
  for (const _ of [1, 2]) await kit.deploy(source)
  expect((await kit.view()).urls).toEqual([`${scheme}://127.0.0.1:${port}`])
  expect(requests).toHaveLength(requestCount)
})

it('the prober finds the link of a port that opens after the deploy', async () => {
  const { kit, source, port, open, close } = await setUp(WEB)
  close()
  await kit.finish(kit.deploy(source))
  await open()
  kit.seesOwnOffers = true
  await kit.component.start?.({ signal: new AbortController().signal })
  await kit.until(async () => expect((await kit.view()).urls).toEqual([`http://127.0.0.1:${port}`]))
})
