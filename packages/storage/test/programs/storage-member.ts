/**
 * A member that counts in the first block of a volume whenever it holds it. It prints `holds COUNT
 * URI` after opening, `wrote COUNT` after each durable write, and `healthy` while all replicas are
 * in sync.
 */
import { setTimeout } from 'node:timers/promises'
import { openStore } from '@mycelium/spores'
import { openStorage } from '../../src/index.ts'

const [directory = '', listen = '', ...members] = process.argv.slice(2)
process.stdin.resume().on('end', () => process.exit())
const secret = 'the secret of the members of this test'
const store = await openStore({ directory, listen, members, secret })
const storage = await openStorage({ directory, cluster: store, slowMs: 2_000 })
await store.ready({ voters: 3 })
console.log('votes')

for (;;) {
  const create = { sizeBytes: 2 ** 24 }
  const volume = await storage.open('web', { create, nbd: true })
  try {
    const block = await volume.read(0, 4096)
    console.log(`holds ${block.readUInt32LE()} ${volume.uri}`)
    for (; ; await setTimeout(50)) {
      block.writeUInt32LE(block.readUInt32LE() + 1)
      await volume.write(0, block, { fua: true })
      console.log(`wrote ${block.readUInt32LE()}`)
      if (volume.replicas.every(({ state }) => state === 'in-sync')) console.log('healthy')
    }
  } catch (error) {
    if ((error as { readonly code?: string }).code !== 'ERR_VOLUME_FENCED') throw error
  }
}
