/** Tests the connection between QEMU and its guest's disk, and what happens when it ends. */
import type { Duplex } from 'node:stream'
import { prepareFirmware } from '@mycelium/images'
import { createMemoryDisk } from '@mycelium/interface/testing'
import { createNbdServer } from '@mycelium/nbd'
import { beforeAll, expect, test, vi } from 'vitest'
import { flushesInPause } from '../../src/core/disk/guest-flushes.ts'
import { makeGuest, prepareHost } from './guest-harness.ts'

let host: Awaited<ReturnType<typeof prepareHost>>
beforeAll(async () => {
  host = await prepareHost()
})

test('a guest is killed when its disk connection is lost', async () => {
  const volume = createMemoryDisk({ sizeBytes: 2 ** 20 }).open({ writer: 1n })
  await using server = createNbdServer({ exports: [{ name: '', volume }] })
  let cable: Duplex | undefined
  await using guest = await makeGuest(host, {
    serveDisk: (socket) => {
      cable = socket
      server.accept(socket)
    },
  })
  await guest.qemu.start()
  const exited = guest.event('exited')
  cable?.destroy()
  expect(await exited).toMatchObject({ signal: 'SIGKILL' })
})

test.for([
  [undefined, undefined],
  ['bios', 'sata'],
  ['uefi', undefined],
] as const)(
  'each pause has the expected flushes: %s, %s',
  async ([firmware, diskBus], { skip }) => {
    if (firmware && host.probe.architecture !== 'x86_64') skip('firmware needs x86-64')
    const image = firmware ? await prepareFirmware(firmware) : host.image
    const volume = createMemoryDisk({ sizeBytes: 2 ** 22 }).open({ writer: 1n })
    const flush = vi.spyOn(volume, 'flush')
    await using server = createNbdServer({ exports: [{ name: '', volume }] })
    await using guest = await makeGuest(
      { ...host, image },
      { serveDisk: (socket) => server.accept(socket), machine: { firmware, diskBus } },
    )
    await guest.qemu.start()
    // The guest runs before the first pauses, and is paused already before the last.
    for (const isResumed of [true, true, false]) {
      if (isResumed) await guest.qemu.cont()
      flush.mockClear()
      await guest.qemu.stopAndSaveState().state
      const surplus = flush.mock.calls.length - flushesInPause(firmware)
      expect(firmware === 'uefi' ? [0, 2] : [0]).toContain(surplus)
    }
  },
)

test('a guest does not start without its disk', async () => {
  await using guest = await makeGuest(host, { serveDisk: (socket) => void socket.destroy() })
  await expect(guest.qemu.start()).rejects.toMatchObject({ code: 'ERR_ENDOPHYTE_QEMU_START' })
})
