/** One process writes to replicated memory and is killed; the other has its memory. */
import assert from 'node:assert/strict'
import { fork } from 'node:child_process'
import type { NodeId } from '@mycelium/interface'
import { createStandby, createPrimary, createRegion } from '@mycelium/ram'
import { createUnixChannels } from '@mycelium/rhizomorph'

const local = (process.argv[2] ?? 'keeper') as NodeId
const channels = createUnixChannels({}, { local, folder: 'sockets', graceMs: 1_000 })
const region = createRegion({ bytes: 2 ** 20 })

if (local === 'writer') {
  const primary = createPrimary({ region })
  await primary.start()
  primary.attach(await channels.open('keeper' as NodeId, 'ram/answer'))
  region.buffer[0] = 42
  for (;;) {
    const { acknowledged } = await primary.checkpoint() // nothing is written until it resolves
    if ((await acknowledged).by.length > 0) process.kill(process.pid, 'SIGKILL')
  }
}

const standby = createStandby({ region })
standby.addEventListener('detached', () => void channels.stop()) // `graceMs` after the death
await channels.start()
fork(import.meta.filename, ['writer'])
for await (const channel of channels.accept('ram/')) await standby.attach(channel) // until `stop`
await standby.promote()
assert.equal(region.buffer[0], 42)
console.log('the writer is dead, and its memory is here')
