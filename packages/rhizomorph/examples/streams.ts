import { createReadStream, createWriteStream } from 'node:fs'
import { pipeline } from 'node:stream/promises'
import { connect, listen, loadOrCreateKey } from '@mycelium/rhizomorph'

const key = await loadOrCreateKey('shared.key')
const server = await listen('127.0.0.1:0', { key, allow: [key.fingerprint] }, async (peer) => {
  await pipeline(peer.toNodeStream(), createWriteStream('copy'))
  await peer.send('stored')
})

const channel = await connect(server.address, { key, pin: key.fingerprint })
await pipeline(createReadStream(import.meta.filename), channel.toNodeStream())
for await (const reply of channel) console.log(Buffer.from(reply).toString())
await server.close()
