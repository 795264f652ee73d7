/** A job scheduler. Usage: `node main.ts OWN_ADDRESS OTHER_ADDRESS...`, and type names of jobs. */
import { createInterface } from 'node:readline'
import { type FencedLock, openStore } from '@mycelium/spores'

const members = process.argv.slice(2)
const secret = process.env['CLUSTER_SECRET']
const store = await openStore({ directory: 'scheduler', listen: members[0] ?? '', members, secret })
await store.ready({ voters: 3 })
console.log('ready')
await Promise.all([acceptJobs(), printResults(), store.lead('scheduler', runJobs, { ttlMs: 5000 })])

async function acceptJobs(): Promise<void> {
  for await (const job of createInterface(process.stdin)) {
    await store.put(`jobs/${job}`, '').then(
      () => console.log('accepted', job),
      (error: Error) => console.log('unconfirmed', job, error.message),
    )
  }
}

async function printResults(): Promise<void> {
  for await (const { key, value } of store.watch('done/')) console.log(key, value)
}

/** One member at a time runs this. Once it has a successor, the store refuses its writes. */
async function runJobs({ signal, epoch, fenced }: FencedLock): Promise<void> {
  console.log('leading', epoch)
  for await (const { key, value } of store.watch('jobs/', { signal })) {
    if (value === undefined) continue
    const result = Buffer.from(`by ${store.self} in epoch ${epoch}`) // The real work goes here.
    const done = { type: 'put', key: key.replace('jobs/', 'done/'), value: result } as const
    await fenced.transact({ compare: [], success: [done, { type: 'delete', range: { key } }] })
  }
}
