import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { guestKernelArguments } from '@mycelium/images'
import { expect, onTestFinished, test } from 'vitest'
import type { ServedDisk } from '../src/disk/served-disk.ts'
import { createGuardedMachine } from '../src/guarded-machine.ts'
import { MEMORY_BYTES, prepareHost } from './qemu/guest-harness.ts'

test('saves the state of a guest that shuts down without deadlocking on its flush', async () => {
  const { probe: qemu, image: guest } = await prepareHost()
  const folder = await mkdtemp(join(tmpdir(), 'guarded-machine-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const machine = createGuardedMachine(
    {
      ...{ qemu, guest, accelerator: 'tcg', memoryBytes: MEMORY_BYTES },
      kernelArguments: guestKernelArguments(qemu.architecture),
      disk: { folder, sizeBytes: 2 ** 20 },
    },
    'run',
  )
  onTestFinished(() => machine[Symbol.asyncDispose]())
  await machine.start()
  const disk = machine.disk!
  await disk.make()
  const flushWaits = Promise.withResolvers<'a flush waits'>()
  const waitForDisk = (): void => flushWaits.resolve('a flush waits')
  disk.use(
    1n,
    { isHeld: true, releasedEpoch: 0, waitForDisk },
    { failed: () => false, broken: () => {} },
  )
  const served = disk.volume as ServedDisk
  served.isLogging = true
  await served.write(0, new Uint8Array(4_096))
  disk.shuttingDown()
  const saved = machine.stopAndSaveState().state.then(() => 'saved')
  expect(await Promise.race([saved, flushWaits.promise])).toBe('saved')
})
