/** A channel over two paths between nodes that pin each other's keys, both in one process. */
import type { NodeId } from '@mycelium/interface'
import { createNodeCertificate, createTlsChannels } from '@mycelium/rhizomorph'

const [ann, bob] = ['ann' as NodeId, 'bob' as NodeId]
// Made once on each machine and kept there; only the fingerprints are told to the other.
const [annKey, bobKey] = [createNodeCertificate(ann), createNodeCertificate(bob)]

const listen = { host: '127.0.0.1', port: 0 }
const clients = [{ node: ann, fingerprint: annKey.fingerprint }]
const server = createTlsChannels({}, { ...bobKey, local: bob, peers: clients, listen })
await server.start()
const accepted = server.accept('copy/')

// One from each address of this machine, as from its cable and its radio.
const paths = ['127.0.0.1', '127.0.0.2'].map((from) => ({ ...server.address!, localAddress: from }))
const servers = [{ node: bob, fingerprint: bobKey.fingerprint, paths }]
const client = createTlsChannels({}, { ...annKey, local: ann, peers: servers })
const channel = await client.open(bob, 'copy/1') // resolves with the first link
if (channel.links().length < 2) await new Promise((up) => channel.addEventListener('link-up', up))
console.log(channel.links().map(({ name }) => name))
await channel.send(new Uint8Array(2 ** 20)) // in parts, over either
const closed = channel.close() // resolves when the other end has read it all

for await (const incoming of accepted) {
  for await (const { bytes } of incoming.receive()) console.log(`${bytes.length} bytes came`)
  await closed
  break
}
await Promise.all([client.stop(), server.stop()])
