/**
 * A member with a memory of 1 MiB. It sends `ready` when the next member may stop, and `updated`
 * after its first update as the primary.
 */
import { randomFillSync } from 'node:crypto'
import { replicate } from '@mycelium/ram'
import { openStore, type StoreOptions } from '@mycelium/spores'

const BYTES = 2 ** 20

process.on('disconnect', () => process.exit())
const cluster = await openStore(JSON.parse(process.argv[2] ?? '') as StoreOptions)
const memory = await replicate({ cluster, name: 'count', bytes: BYTES })
void Promise.all([cluster.ready({ voters: 3 }), memory.ready()]).then(() => process.send?.('ready'))

await memory.becomePrimary()
await memory.update((draft) => {
  if (draft.view(Uint32Array, 0, 1)[0]!++ === 0)
    randomFillSync(draft.view(Uint8Array, 4, BYTES - 4))
})
process.send?.('updated')
