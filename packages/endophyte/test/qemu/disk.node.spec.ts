/** Tests the connection between QEMU and its guest's disk, and what happens when it ends. */
import type { Duplex } from 'node:stream'
import { createMemoryDisk } from '@mycelium/interface/testing'
import { createNbdServer } from '@mycelium/nbd'
import { beforeAll, expect, test } from 'vitest'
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

test('a guest does not start without its disk', async () => {
  await using guest = await makeGuest(host, { serveDisk: (socket) => void socket.destroy() })
  await expect(guest.qemu.start()).rejects.toMatchObject({ code: 'ERR_ENDOPHYTE_QEMU_START' })
})
