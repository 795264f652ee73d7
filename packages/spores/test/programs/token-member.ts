/** A member of a store of three. It answers each message of its parent once the store is ready. */
import { openStore, type StoreOptions } from '../../src/index.ts'

const opening = openStore(JSON.parse(process.argv[2] ?? '') as StoreOptions)

async function report(): Promise<void> {
  const store = await opening
  await store.ready({ voters: 3 })
  process.send?.({ token: await store.createToken(), isLeader: store.status().isLeader })
}

process.on('message', () => void report())
process.on('disconnect', () => process.exit())
