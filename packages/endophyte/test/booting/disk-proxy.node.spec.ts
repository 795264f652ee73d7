import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { connect, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { expect, onTestFinished, test, vi } from 'vitest'
import { DiskProxy } from '../../src/booting/disk-proxy.ts'
import { GateScene, OPEN_MS } from './gate-kit.ts'

/** Sends a request through a proxy whose process has stalled for longer than its lease. */
async function sendLate() {
  const folder = await mkdtemp(join(tmpdir(), 'proxy-'))
  const server = createServer().listen(join(folder, 'nbd'))
  const scene = new GateScene()
  const proxy = new DiskProxy(undefined)
  onTestFinished(async () => {
    proxy[Symbol.dispose]()
    server.close()
    await rm(folder, { recursive: true })
  })
  proxy.plugIn(join(folder, 'nbd'), scene.gate)
  const connectAnother = async (): Promise<[client: Socket, served: Socket]> => {
    const client = connect(`/proc/self/fd/${proxy.fd}`).resume()
    return [client, ...((await once(server, 'connection')) as [Socket])]
  }
  const [qemu, disk] = await connectAnother()
  scene.stall(OPEN_MS)
  qemu.write('request')
  await vi.waitUntil(() => scene.changes.length > 0, { timeout: 20_000 })
  return { scene, qemu, disk, connectAnother }
}

test('a request that was held reaches the disk after a renewal', async () => {
  const { scene, qemu, disk } = await sendLate()
  scene.renew()
  qemu.end(', and another')
  expect(await text(disk)).toBe('request, and another')
})

test('a request never reaches the disk if QEMU ends while the lease is late', async () => {
  const { qemu, disk } = await sendLate()
  qemu.end()
  expect(await text(disk)).toBe('')
})

test("a TPM's connection does not end that of QEMU, and is held like it", async () => {
  const { scene, qemu, disk, connectAnother } = await sendLate()
  const [tpm, second] = await connectAnother()
  tpm.end('state')
  expect(await text(second)).toBe('')
  scene.renew()
  qemu.end()
  expect(await text(disk)).toBe('request')
})
