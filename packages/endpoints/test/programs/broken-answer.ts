/**
 * Checks that a response truncated by a reset is not taken as complete. It is a separate program so
 * that it can run on older Node versions, which report such a reset as a normal end.
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createEndpoint, serveInstances } from '@mycelium/endpoints'
import { createSystemClock, createSystemRandom } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { createUnixChannels } from '@mycelium/rhizomorph'

const folder = await mkdtemp(join(tmpdir(), 'broken-answer-'))
const deps = { clock: createSystemClock(), random: createSystemRandom() }
const [instance, client] = ['instance' as NodeId, 'client' as NodeId]

const service = createServer((socket) => {
  socket.on('error', () => {})
  socket.once('data', () => {
    socket.write('HTTP/1.1 200 OK\r\n\r\npart', () => socket.resetAndDestroy())
  })
})
await new Promise<void>((resolve) => {
  service.listen(0, '127.0.0.1', resolve)
})
const at = service.address()
if (at === null || typeof at === 'string') throw new Error('it does not listen')

const there = createUnixChannels(deps, { local: instance, folder })
await there.start()
const services = { web: { host: '127.0.0.1', port: at.port } }
const instances = serveInstances({ ...deps, channels: there }, { services })
await instances.start()

const here = createUnixChannels(deps, { local: client, folder })
const endpoint = createEndpoint(
  { ...deps, channels: here },
  {
    service: 'web',
    protocol: 'http',
    listen: { host: '127.0.0.1', port: 0 },
    instances: [{ node: instance }],
  },
)
await endpoint.start()
const { address } = endpoint
if (address === undefined || 'path' in address) throw new Error('it does not listen')

const taken = await fetch(`http://127.0.0.1:${address.port}/`)
  .then((answer) => answer.text())
  .catch(() => undefined)

for (const one of [endpoint, here, instances, there]) await one.stop()
service.close()
await rm(folder, { recursive: true })
if (taken !== undefined) throw new Error(`a part was taken for the whole: ${taken}`)
