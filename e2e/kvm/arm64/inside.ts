/** The program that the arm64 machine runs as root. */
import assert from 'node:assert/strict'
import { release } from 'node:os'
import {
  probeAccelerator,
  probeOffloads,
  probeQemu,
  probeTiers,
} from '../../../packages/endophyte/src/index.ts'
import { prepareGuestImage } from '../../../packages/images/src/index.ts'
import { check } from '../inside/check.ts'
import { END_LINE } from '../systems.ts'

async function tryStart(): Promise<void> {
  const [qemu, guest] = [await probeQemu(), await prepareGuestImage()]
  await check('Linux boots under KVM', async () => {
    const { accelerator, reason } = await probeAccelerator({ qemu, image: guest })
    assert.equal(accelerator, 'kvm', reason)
  })
  await check('QEMU can run the card with offloads', async () => {
    assert(await probeOffloads(qemu))
  })
  await check('root has all tiers', async () => {
    const found = await probeTiers({ guests: { qemu, guest } })
    assert.deepEqual(found.works, ['async', 'sync', 'log', 'hash', 'shadow'], JSON.stringify(found))
  })
}

console.log(`Linux ${release()} on ${process.arch}`)
if (process.env['HAS_PROJECT'] === '1') await (await import('./project.ts')).tryProject()
else await tryStart()
console.log(END_LINE)
