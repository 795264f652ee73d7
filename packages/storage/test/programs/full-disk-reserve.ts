/** Runs in its own mount namespace. One volume fills the disk, and another frees space. */
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { createSystemClock } from '@mycelium/interface/system'
import { DiskProbe } from '../../src/component/health/disk-probe.ts'
import { A, holds, ID, MIB, Network } from '../storage-kit.ts'

const network = await Network.of([])
const folder = join(network.root, A)
const probe = async (): Promise<string | undefined> => {
  const paths = { dataFolder: network.root }
  const disk = new DiskProbe({ clock: createSystemClock(), folder, paths })
  await disk.poll()
  return disk.trouble
}
mkdirSync(folder)
execFileSync('mount', ['-t', 'tmpfs', '-o', 'mode=700,size=8m', 'none', folder])
await network.start(A, { reserveBytes: MIB })
const engine = network.engine(A)
for (const id of [ID, 'new']) await engine.create(id, { sizeBytes: 8 * MIB }, [A])
const data = randomBytes(5 * MIB)
{
  await using old = await network.open(A)
  await old.write(0, data, { fua: true })
}
await network.release()
const troubles = [await probe()]

const isFull = new Promise((resolve) => {
  engine.addEventListener('waiting', ({ detail }) => detail.reason === 'full' && resolve(true))
})
const filling = await engine.open('new', { writer: await engine.acquire('new', { ttlMs: 60_000 }) })
const writing = filling.write(0, data, { fua: true })
await isFull
troubles.push(await probe())

const { volume } = await engine.attach(ID, await engine.acquire(ID, { ttlMs: 60_000 }))
const isRead = await holds(volume, 0, data)
await volume.discard(0, data.length)
await writing
const reserveBytes = statSync(join(folder, 'reserve')).size
await network.stop(A)

execFileSync('mount', ['-o', 'remount,ro', folder])
troubles.push(await probe())
console.log(JSON.stringify({ isRead, reserveBytes, troubles }))
execFileSync('umount', [folder])
await network[Symbol.asyncDispose]()
