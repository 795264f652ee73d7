/** A service on two nodes and an endpoint on a third, all in one process to be short. */
import { createServer } from 'node:http'
import { createEndpoint, serveInstances } from '@mycelium/endpoints'
import type { NodeId } from '@mycelium/interface'
import { createUnixChannels } from '@mycelium/rhizomorph'

async function startNode(node: NodeId) {
  const path = `${node}.web` // where the service listens, which knows nothing of all this
  const web = createServer((_, response) => response.end(`hello from ${node}`)).listen(path)
  const channels = createUnixChannels({}, { local: node, folder: 'sockets' })
  const server = serveInstances({ channels }, { services: { web: { path } } })
  await Promise.all([channels.start(), server.start()])
  return { node, stop: () => Promise.all([server.stop(), channels.stop(), web.close()]) }
}
const [ann, bob] = [await startNode('ann' as NodeId), await startNode('bob' as NodeId)]

const channels = createUnixChannels({}, { local: 'client' as NodeId, folder: 'sockets' })
const listen = { host: '127.0.0.1', port: 0 }
const endpoint = createEndpoint({ channels }, { service: 'web', protocol: 'http', listen })
endpoint.setInstances([{ node: ann.node }, { node: bob.node }])
await endpoint.start()

const { host, port } = endpoint.address as typeof listen
const get = async (): Promise<string> => await (await fetch(`http://${host}:${port}/`)).text()
console.log(await get(), 'and', await get()) // ann and bob
await ann.stop() // nobody tells the endpoint
console.log(await get(), 'and', await get()) // bob and bob
await Promise.all([endpoint.stop(), channels.stop(), bob.stop()])
