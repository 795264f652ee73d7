/** Sends lines through a channel with `pipe()`, and reads the responses from the same channel. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { NodeId } from '@mycelium/interface'
import { createUnixChannels } from '@mycelium/rhizomorph'
import { pipe } from 'it-pipe'

const [ann, bob] = ['ann' as NodeId, 'bob' as NodeId]
const folder = await mkdtemp(join(tmpdir(), 'channels-'))
const server = createUnixChannels({}, { local: bob, folder })
const client = createUnixChannels({}, { local: ann, folder })
await server.start()
const accepted = server.accept('shout/')

async function* toUpperCase(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const bytes of source) yield Buffer.from(Buffer.from(bytes).toString().toUpperCase())
}
async function print(source: AsyncIterable<Uint8Array>): Promise<void> {
  for await (const bytes of source) console.log(Buffer.from(bytes).toString())
}

const channel = await client.open(bob, 'shout/1')
const printed = pipe([Buffer.from('hello'), Buffer.from('world')], channel, print)
for await (const incoming of accepted) {
  await pipe(incoming, toUpperCase, incoming)
  break
}
await printed // HELLO, WORLD
await Promise.all([client.stop(), server.stop()])
await rm(folder, { recursive: true })
