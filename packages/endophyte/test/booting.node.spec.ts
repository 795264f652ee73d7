/**
 * A real QEMU on an external disk that returns errors, disconnects and comes back, and whose
 * lease is late.
 */
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { preparePostgresGuest } from '@mycelium/images'
import type { NodeId } from '@mycelium/interface'
import { createLeaseClient, createLeaseServer } from '@mycelium/lease'
import { createMemoryLeases } from '@mycelium/lease/testing'
import { createNbdServer } from '@mycelium/nbd'
import { shortOrLong } from '@mycelium/test-support/long-form'
import { openFileVolume } from '@mycelium/volume'
import { expect, test, vi } from 'vitest'
import { HUNG_SAMPLES } from '../src/core/qemu/hang-detector.ts'
import { emulatedPlatform } from '../src/core/probe/host-abilities.ts'
import {
  type AttachedDisk,
  type BootingHostDeps,
  createBootingHost,
  type DiskRequest,
  probeQemu,
  writeImage,
} from '../src/index.ts'
import { whyNoDatabase } from './network/network-kit.ts'
import { clock, sampleProcess, untilTime } from './process-kit.ts'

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

/**
 * Starts a guest whose link to the lease server the test can cut.
 * @param beforeBoot - if it is given, the guest has a ceiling
 */
async function startGuest(parts: AsyncDisposableStack, beforeBoot?: BootingHostDeps['beforeBoot']) {
  const folder = await mkdtemp(join(tmpdir(), 'booting-'))
  parts.defer(() => rm(folder, { recursive: true }))
  const grantor = parts.use(createMemoryLeases({ clock }))
  const self = 'host' as NodeId
  const { leases, setConnected } = grantor.createClient(self)
  parts.use(leases)
  const seen = { text: '', pid: 0, isPaused: false, disks: 0, asked: [] as (number | undefined)[] }
  const guest = await preparePostgresGuest()
  const init = { sizeBytes: 2 ** 30, writer: { epoch: 1n } }
  const volume = parts.use(await openFileVolume(join(folder, 'disk'), init))
  await writeImage(guest.diskPath, volume)
  const attachDisk = async ({ resume }: DiskRequest): Promise<AttachedDisk> => {
    const exports = [{ name: 'disk', volume }]
    const server = createNbdServer({
      folder: join(folder, `nbd${seen.asked.push(resume)}`),
      exports,
    })
    await server.start()
    seen.disks++
    return {
      ...{ socketPath: server.socketPath!, exportName: 'disk', continuity: 7 },
      lost: new Promise(() => {}),
      [Symbol.asyncDispose]: () => server.stop().then(() => void seen.disks--),
    }
  }
  const { kernelArguments } = guest
  const machine = { qemu: await probeQemu(), guest, kernelArguments, memoryBytes: 2 ** 28 }
  const { hardware } = emulatedPlatform(machine.qemu.architecture)
  const ceiling = beforeBoot && {
    hasCeiling: true,
    hardware: { ...hardware, deviceVersion: 2 } as const,
  }
  const host = createBootingHost(
    {
      clock,
      leases,
      attachDisk,
      beforeBoot,
      machine: { ...machine, ...ceiling, accelerator: 'tcg' },
    },
    { vm: 'guest', self, ttlMs: 6_000, after: 0n, isFirst: true },
  )
  parts.use(host)
  host.addEventListener('status', ({ detail }) => (seen.text += `${detail.text}\n`))
  host.addEventListener('output', ({ detail }) => (seen.text += `${detail.lines.join('\n')}\n`))
  host.addEventListener('machine', ({ detail }) => (seen.pid = detail.pid))
  host.addEventListener('lease-pause', ({ detail }) => (seen.isPaused = detail.isPaused))
  const rival = parts.use(grantor.createClient('rival' as NodeId).leases)
  return { host, seen, rival, setConnected, ended: host.run() }
}

test.skipIf(why !== '')(
  `a late lease pauses a guest until it is renewed, and a refusal kills it${note}`,
  { timeout: 300_000 },
  async () => {
    await using parts = new AsyncDisposableStack()
    const { seen, rival, setConnected, ended } = await startGuest(parts)
    await vi.waitUntil(() => seen.pid, PATIENCE)
    setConnected(false)
    await vi.waitUntil(() => seen.isPaused && sampleProcess(seen.pid).state === 'T', PATIENCE)
    expect(seen.text).toMatch(/the guest is paused: its lease is late, because no majority .*\n$/)
    const [paused, text] = [sampleProcess(seen.pid), seen.text]
    await vi.waitUntil(async () => (await rival.read('guest')).holder === undefined, PATIENCE)
    await vi.waitUntil(() => seen.disks === 0, PATIENCE)
    // In the long form it stays stopped for longer than a hung QEMU may.
    await untilTime(clock.now() + shortOrLong(0, 2 * HUNG_SAMPLES * 1_000))
    expect(sampleProcess(seen.pid).state).toBe('T')
    expect(sampleProcess(seen.pid).cpuTicks - paused.cpuTicks).toBeLessThan(3)
    expect([seen.text, seen.asked]).toEqual([text, [undefined]])

    setConnected(true)
    const isReady = () => seen.asked.length > 1 && seen.text.includes('starting PostgreSQL')
    await vi.waitUntil(isReady, PATIENCE)
    expect(seen).toMatchObject({ isPaused: false, asked: [undefined, 7] })
    expect(seen.text).not.toContain('I/O error')
    expect(await rival.read('guest')).toMatchObject({ holder: 'host', epoch: 1n })

    setConnected(false)
    await rival.acquire('guest', { ttlMs: 60_000, record: new Uint8Array() })
    expect(sampleProcess(seen.pid).state).toBe('T')
    setConnected(true)
    expect(await ended).toMatchObject({
      code: 'ERR_ENDOPHYTE_LEASE_LOST',
      message: 'lease 1 on guest is lost: the guest was stopped',
    })
    expect(sampleProcess(seen.pid).state).toBe('gone')
    expect(seen.asked).toEqual([undefined, 7])
  },
)

test.skipIf(why !== '')(
  `a guest with a ceiling boots within its balloon, and is paused over its limit${note}`,
  { timeout: 300_000 },
  async () => {
    await using parts = new AsyncDisposableStack()
    const sizeBytes = 192 * 2 ** 20
    const { host, seen } = await startGuest(parts, (balloon) => balloon.resize(sizeBytes))
    const memory = await vi.waitUntil(() => host.memory(), PATIENCE)
    const { balloon } = memory
    await vi.waitFor(async () => expect((await balloon.read()).sizeBytes).toBe(sizeBytes), PATIENCE)
    expect(balloon.allocatedBytes()).toBeGreaterThan(0)
    expect(balloon.allocatedBytes()).toBeLessThanOrEqual(sizeBytes)
    const limits = { isBusy: false, bufferBytes: 0 }
    memory.limit({ ...limits, isPaused: true })
    await balloon.resize(2 ** 28)
    // Only a guest that runs can take its memory back.
    await untilTime(clock.now() + 2_000)
    expect((await balloon.read()).sizeBytes).toBe(sizeBytes)
    memory.limit({ ...limits, isPaused: false })
    await vi.waitFor(async () => expect((await balloon.read()).sizeBytes).toBe(2 ** 28), PATIENCE)
    expect(seen.text).not.toContain('halted')
  },
)
