/** A real QEMU on an external disk that returns errors, disconnects and comes back. */
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { preparePostgresGuest } from '@mycelium/images'
import type { NodeId } from '@mycelium/interface'
import { AsyncDisposableStack } from '@mycelium/interface/disposal'
import { createLeaseClient, createLeaseServer } from '@mycelium/lease'
import { createNbdServer } from '@mycelium/nbd'
import { openFileVolume } from '@mycelium/volume'
import { expect, test, vi } from 'vitest'
import {
  type AttachedDisk,
  createBootingHost,
  type DiskRequest,
  probeQemu,
  writeImage,
} from '../src/index.ts'
import { whyNoDatabase } from './network/network-kit.ts'
import { clock } from './process-kit.ts'

const PATIENCE = { timeout: 120_000 }
const why = whyNoDatabase()
const note = why && ` (not tried: ${why})`

test.skipIf(why !== '')(
  `a guest pauses on disk errors, and is terminated if the disk lost writes${note}`,
  { timeout: 300_000 },
  async () => {
    await using parts = new AsyncDisposableStack()
    const folder = await mkdtemp(join(tmpdir(), 'booting-'))
    parts.defer(() => rm(folder, { recursive: true }))
    const grantor = parts.use(createLeaseServer({ clock }, { folder: join(folder, 'leases') }))
    await grantor.start()
    const self = 'host' as NodeId
    const leases = parts.use(createLeaseClient({ clock }, { self, socketPath: grantor.socketPath }))
    const guest = await preparePostgresGuest()
    const asked: (number | undefined)[] = []
    let lose = (): void => {}
    const attachDisk = async ({ resume }: DiskRequest): Promise<AttachedDisk> => {
      const count = asked.push(resume)
      if (count === 3) throw new Error('writes are lost')
      const init = { sizeBytes: 2 ** 30, writer: { epoch: 1n } }
      const volume = parts.use(await openFileVolume(join(folder, 'disk'), init))
      if (count === 1) {
        await writeImage(guest.diskPath, volume)
        await volume[Symbol.asyncDispose]() // Every request fails from now on.
      }
      const exports = [{ name: 'disk', volume }]
      const server = createNbdServer({ folder: join(folder, `nbd${count}`), exports })
      await server.start()
      return {
        ...{ socketPath: server.socketPath!, exportName: 'disk', continuity: 7 },
        lost: new Promise((resolve) => (lose = resolve)),
        [Symbol.asyncDispose]: () => server.stop(),
      }
    }
    const { kernelArguments } = guest
    const machine = { qemu: await probeQemu(), guest, kernelArguments, memoryBytes: 2 ** 28 }
    await using host = createBootingHost(
      { clock, leases, attachDisk, machine: { ...machine, accelerator: 'tcg' } },
      { vm: 'guest', self, ttlMs: 60_000, after: 0n, isFirst: true },
    )
    let [said, pid] = ['', 0]
    host.addEventListener('status', ({ detail }) => (said += `${detail.text}\n`))
    host.addEventListener('output', ({ detail }) => (said += `${detail.lines.join('\n')}\n`))
    host.addEventListener('machine', ({ detail }) => (pid = detail.pid))
    const ended = host.run()

    await vi.waitFor(() => expect(said).toContain('the guest is halted'), PATIENCE)
    lose()
    await vi.waitFor(() => expect(said).toContain('starting PostgreSQL'), PATIENCE)
    expect(said).not.toContain('I/O error')
    // Its RAM is private and may use huge pages, so expect a mapping of that size with the flag
    // `hg`.
    const mappings = (await readFile(`/proc/${pid}/smaps`, 'utf8')).split(/^(?=[\da-f]+-)/m)
    const ram = mappings.filter((one) => /^Size: +262144 kB/m.test(one))
    expect(ram).toEqual([expect.stringMatching(/^\S+ rw-p [^]*^VmFlags:.* hg/m)])
    lose()
    expect(await ended).toMatchObject({ message: 'the guest boots again: writes are lost' })
    expect(asked).toEqual([undefined, 7, 7])
    expect(() => process.kill(pid, 0)).toThrow('ESRCH')
    expect((await leases.read('guest')).holder).toBeUndefined()
  },
)
