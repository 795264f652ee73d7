/** A real QEMU that boots while another host still holds the guest's lease. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { networkKernelArguments, preparePostgresGuest } from '@mycelium/images'
import type { NodeId, VmPort, VmPortEvents } from '@mycelium/interface'
import { TypedTarget } from '@mycelium/interface/events'
import { readThreadTimes } from '@mycelium/interface/system'
import { createMemoryLeases } from '@mycelium/lease/testing'
import { createNbdServer } from '@mycelium/nbd'
import { openFileVolume } from '@mycelium/volume'
import { expect, test, vi } from 'vitest'
import { encodeVmRecord } from '../../src/core/vm-record.ts'
import { type AttachedDisk, createBootingHost, probeQemu, writeImage } from '../../src/index.ts'
import { whyNoDatabase } from '../network/network-kit.ts'
import { clock, sampleProcess, untilTime } from '../process-kit.ts'

const PATIENCE = { timeout: 120_000 }
const SIZE_BYTES = 2 ** 30
const [FORMER, SELF] = ['former', 'self'] as NodeId[] as [NodeId, NodeId]
const why = whyNoDatabase()
const note = why && ` (not tried: ${why})`

/** Returns a port that only notes what is asked of it. */
function portNoting(steps: string[]): VmPort {
  const noting = (step: string) => (): void => void (steps.includes(step) || steps.push(step))
  return Object.assign(new TypedTarget<VmPortEvents>(), {
    activate: () => Promise.resolve(noting('activate')()),
    ...{ send: noting('frame'), open: noting('open'), receive: () => {} },
    ...{ capture: noting('capture'), hold: noting('hold'), release: noting('release') },
    [Symbol.asyncDispose]: () => Promise.resolve(),
  })
}

/** Starts a host that waits, and reports the former host as down although that goes on renewing. */
async function startEarly(parts: AsyncDisposableStack, expectedBytes = SIZE_BYTES) {
  const folder = await mkdtemp(join(tmpdir(), 'early-'))
  parts.defer(() => rm(folder, { recursive: true }))
  const grantor = parts.use(createMemoryLeases({ clock }))
  const [former, own] = [FORMER, SELF].map((node) => parts.use(grantor.createClient(node).leases))
  const record = encodeVmRecord({ state: 'running', inSync: [SELF], runner: FORMER })
  const lease = await former!.acquire('guest', { ttlMs: 60_000, record })
  const guest = await preparePostgresGuest()
  const init = { sizeBytes: SIZE_BYTES, writer: { epoch: 1n } }
  const volume = parts.use(await openFileVolume(join(folder, 'disk'), init))
  await writeImage(guest.diskPath, volume)
  const seen = { steps: [] as string[], text: '', earlyPid: 0, vcpu: 0, pid: 0, ended: '' }
  const attachDisk = async (): Promise<AttachedDisk> => {
    seen.steps.push('disk')
    const exports = [{ name: 'disk', volume }]
    const server = createNbdServer({ folder: join(folder, 'nbd'), exports })
    await server.start()
    return {
      ...{ socketPath: server.socketPath!, exportName: 'disk', continuity: 1 },
      ...{ sizeBytes: SIZE_BYTES, lost: new Promise(() => {}) },
      [Symbol.asyncDispose]: () => server.stop(),
    }
  }
  const watched = Promise.withResolvers<(isDown: boolean) => void>()
  const address = networkKernelArguments({ address: '10.0.2.15/24' })
  const host = createBootingHost(
    {
      ...{ clock, leases: own!, attachDisk, port: portNoting(seen.steps) },
      watchHost: (_node, _signal, changed) => watched.resolve(changed),
      prepareEarlyBoot: () => Promise.resolve({ sizeBytes: expectedBytes }),
      machine: {
        ...{ qemu: await probeQemu(), guest, memoryBytes: 2 ** 28, accelerator: 'tcg' },
        // The kernel then prints its steps.
        kernelArguments: `${guest.kernelArguments} ${address} loglevel=7`,
        networkCard: { mac: '52:54:00:12:34:56' },
      },
    },
    { vm: 'guest', self: SELF, ttlMs: 60_000, after: 0n, isFirst: false },
  )
  parts.use(host)
  host.addEventListener('lease', () => seen.steps.push('lease'))
  host.addEventListener('output', ({ detail }) => (seen.text += `${detail.lines.join('\n')}\n`))
  host.addEventListener('machine', ({ detail }) => (seen.pid = detail.pid))
  host.addEventListener('early-boot', ({ detail }) => {
    if (detail.state === 'started')
      [seen.earlyPid, seen.vcpu] = [detail.pid, detail.vcpuThreads[0]!]
    else seen.ended = detail.reason
  })
  const ended = host.run()
  const setDown = await watched.promise
  setDown(true)
  await vi.waitUntil(() => seen.earlyPid || seen.ended, PATIENCE)
  expect(seen.ended).toBe('')
  return { host, seen, lease, setDown, ended }
}

/** Returns true if a thread is asleep, and has hardly wanted a CPU for two seconds. */
async function isIdle(pid: number, thread: number): Promise<boolean> {
  const wantedMs = (): number => {
    const { ranMs, waitedMs } = readThreadTimes({ pid, thread })
    return ranMs + waitedMs
  }
  const before = wantedMs()
  await untilTime(clock.now() + 2_000)
  return wantedMs() - before < 400 && sampleProcess(thread).state === 'S'
}

test.skipIf(why !== '')(
  `a guest boots up to its disk, and goes on only under its lease${note}`,
  { timeout: 300_000 },
  async () => {
    await using parts = new AsyncDisposableStack()
    const { host, seen, lease } = await startEarly(parts)
    await vi.waitUntil(() => isIdle(seen.earlyPid, seen.vcpu), PATIENCE)
    expect(seen).toMatchObject({ steps: [], text: '', pid: 0 })
    const held = Promise.withResolvers<readonly string[]>()
    host.addEventListener('output', ({ detail }) => held.resolve(detail.lines))
    await lease.release()
    // The kernel has started, and has loaded the disk's driver.
    expect((await held.promise).join()).toContain(`${SIZE_BYTES / 512} 512-byte logical blocks`)
    await vi.waitUntil(() => seen.text.includes('starting PostgreSQL'), PATIENCE)
    await vi.waitUntil(() => seen.steps.includes('frame'), PATIENCE)
    expect(seen.steps.slice(0, 3)).toEqual(['lease', 'activate', 'disk'])
    expect(seen).toMatchObject({ pid: seen.earlyPid, ended: '' })
    expect(seen.text).not.toContain('I/O error')
  },
)

test.skipIf(why !== '')(
  `its QEMU ends when the former host answers again, and releases nothing${note}`,
  { timeout: 300_000 },
  async () => {
    await using parts = new AsyncDisposableStack()
    const { seen, lease, setDown } = await startEarly(parts)
    setDown(false)
    expect(await vi.waitUntil(() => seen.ended, PATIENCE)).toBe('its host answers again')
    expect(sampleProcess(seen.earlyPid).state).toBe('gone')
    expect([seen.steps, lease.lost.aborted]).toEqual([[], false])
  },
)

test.skipIf(why !== '').each([
  ['its disk has another size', SIZE_BYTES / 2],
  ['QEMU has reported: exited', SIZE_BYTES],
])(`the guest boots anew if %s${note}`, { timeout: 300_000 }, async (reason, expectedBytes) => {
  await using parts = new AsyncDisposableStack()
  const { host, seen, lease, ended } = await startEarly(parts, expectedBytes)
  if (expectedBytes === SIZE_BYTES) {
    process.kill(seen.earlyPid, 'SIGKILL')
    await vi.waitUntil(() => seen.ended, PATIENCE)
  }
  await lease.release()
  await vi.waitUntil(() => seen.pid, PATIENCE)
  expect([seen.ended, sampleProcess(seen.earlyPid).state]).toEqual([reason, 'gone'])
  await host.stop()
  expect(await ended).toBeUndefined()
})
