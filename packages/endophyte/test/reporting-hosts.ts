import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TrackerTierName } from '@mycelium/ram'
import { expect, onTestFinished } from 'vitest'
import { emulatedPlatform } from '../src/core/probe/host-abilities.ts'
import { DESCRIPTOR } from '../src/core/qemu/qemu-descriptors.ts'
import type { EpochReport, QemuProbe } from '../src/index.ts'
import { type GuestHost, makeGuestHosts, MEBIBYTE, tickOf } from './guest-hosts.ts'
import { compilePageReporter, MAPPED_CONTENT, writeMappedDisk } from './page-reporter.ts'
import { until } from './process-kit.ts'

/** The guest is emulated, and the machine may be busy. */
const WAIT_MS_MAX = 60_000
/** The guest's memory is above the first with its ballast, and below the second without it. */
const [FULL_MEBIBYTES, FREED_MEBIBYTES] = [12, 6]
const HASHED_CHECKPOINTS = 10

/** Makes a host for each of these QEMUs, for the guest of page-reporter.ts. */
export async function makeReportingHosts(
  qemus: readonly QemuProbe[],
  tier?: TrackerTierName,
): Promise<readonly GuestHost[]> {
  const folder = mkdtempSync(join(tmpdir(), 'mycelium-reporter-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const kernel = await compilePageReporter(folder)
  const disk = writeMappedDisk(join(folder, 'mapped'))
  onTestFinished(() => {
    expect(readFileSync(disk.path).equals(MAPPED_CONTENT), 'the mapped file is intact').toBe(true)
  })
  return await makeGuestHosts({
    ids: qemus.map((_, index) => `host-${index}`),
    config: { ...(tier && { tier }) },
    qemuOf: (id) => qemus[Number(id.split('-')[1])] ?? expect.unreachable(id),
    machineOf: () => ({
      hardware: { ...emulatedPlatform('x86_64').hardware, deviceVersion: 2 },
      guest: { kernelPath: kernel, initrdPath: kernel },
      kernelArguments: '',
      localDisks: [disk],
      memoryBytes: 64 * MEBIBYTE,
    }),
  })
}

/**
 * Runs the guest on each host in turn, and kills it there while it reports pages. Before that, the
 * standby must have the same pages, and both hosts must have given memory back.
 */
export async function reportThroughTakeovers(hosts: readonly GuestHost[]): Promise<void> {
  let active: GuestHost | undefined
  for (const next of hosts) {
    if (active) {
      await next.host.startStandby()
      await protect(active, next)
      process.kill(qemuOf(active), 'SIGKILL')
    } else await next.host.startActive()
    await until(() => tickOf(next) !== undefined, 'the guest runs', WAIT_MS_MAX)
    if (active) expect(next.told.takeover?.mismatchPages).toBe(0)
    active = next
  }
  const last = active ?? expect.unreachable('there is no host')
  await shrinks(last)
  await until(() => tickOf(last)?.errors === 0, 'the guest has found no damaged page')
}

async function protect(active: GuestHost, standby: GuestHost): Promise<void> {
  const epochs: EpochReport[] = []
  active.host.addEventListener('epoch', ({ detail }) => epochs.push(detail))
  active.host.setHashing(true)
  active.host.setPeers([standby.id])
  const isProtected = (): boolean => active.told['in-sync']?.members.join() === standby.id
  await until(isProtected, 'it is protected', WAIT_MS_MAX)
  await Promise.all([shrinks(active), shrinks(standby)])
  await until(() => epochs.length >= HASHED_CHECKPOINTS, 'pages are compared', WAIT_MS_MAX)
  expect(epochs.filter(({ mismatchPages }) => mismatchPages !== 0)).toEqual([])
}

async function shrinks(host: GuestHost): Promise<void> {
  const mebibytes = (): number =>
    (statSync(`/proc/${qemuOf(host)}/fd/${DESCRIPTOR.memory}`).blocks * 512) / MEBIBYTE
  await until(() => mebibytes() > FULL_MEBIBYTES, `${host.id} has the ballast`, WAIT_MS_MAX)
  await until(() => mebibytes() < FREED_MEBIBYTES, `${host.id} has freed it`, WAIT_MS_MAX)
}

function qemuOf({ told }: GuestHost): number {
  return told.machine?.pid ?? expect.unreachable('the host has no QEMU')
}
