import { connect, listen, loadOrCreateKey } from '@mycelium/rhizomorph'

// Each side keeps its own key in a file, and is told the other's fingerprint.
const [ann, bob] = [await loadOrCreateKey('ann.key'), await loadOrCreateKey('bob.key')]

const server = await listen('127.0.0.1:0', { key: bob, allow: [ann.fingerprint] }, async (peer) => {
  for await (const bytes of peer) await peer.send(bytes)
})

const channel = await connect(server.address, { key: ann, pin: bob.fingerprint })
await channel.send('hello')
await channel.end()
for await (const bytes of channel) console.log(Buffer.from(bytes).toString())
await server.close()
