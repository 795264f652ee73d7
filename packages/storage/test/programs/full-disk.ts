/** Runs in its own mount namespace. The only replica is on a file system that fills up. */
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Guest, noRing } from '../nbd-kit.ts'
import { A, holds, ID, MIB, Network } from '../storage-kit.ts'

const network = await Network.of([])
const folder = join(network.root, A)
mkdirSync(folder)
execFileSync('mount', ['-t', 'tmpfs', '-o', 'mode=700,size=4m', 'none', folder])
writeFileSync(join(folder, 'filler'), new Uint8Array(3 * MIB))
await network.start(A)
await network.engine(A).create(ID, { sizeBytes: 16 * MIB }, [A])
const guest = await Guest.on(network, A)
if (!noRing) await guest.natively() // the native thread hits it first, then the core
network.engine(A).addEventListener('waiting', ({ detail }) => {
  if (detail.reason === 'full') rmSync(join(folder, 'filler'), { force: true })
})
const data = randomBytes(2 * MIB)
await guest.write(3 * MIB, data, 1)
console.log(await holds(guest.attachment.volume, 3 * MIB, data))
await guest[Symbol.asyncDispose]()
await network.stop(A)
execFileSync('umount', [folder])
await network[Symbol.asyncDispose]()
