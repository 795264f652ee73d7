/** A cluster of real host processes for tests, with a guest under TCG. */
import {
  closeSync,
  fstatSync,
  openSync,
  readdirSync,
  readlinkSync,
  readSync,
  writeSync,
} from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Cluster, type ClusterInit, type HostProcess } from '@mycelium/drills/testing'
import { probeQemu } from '@mycelium/endophyte'
import { guestKernelArguments, type GuestLoad, prepareGuestImage } from '@mycelium/images'
import { onTestFinished } from 'vitest'
import { BUNDLE } from '../../packages/node/test/bundle.ts'

/** The size of the empty region around a corrupted byte. */
const EMPTY_BYTES = 2 ** 20

/**
 * The total timeout for a test's waits. It expires before the test's own, to report what was
 * awaited.
 */
const PATIENCE_MS = 110_000

const PROGRAM = { path: BUNDLE, nodeArguments: [] }

export interface FaultKit {
  readonly cluster: Cluster
  readonly folder: string
  readonly signal: AbortSignal
  /** Starts an active host whose guest is printing, and an in-sync standby. */
  protectedPair(): Promise<{ readonly active: HostProcess; readonly standby: HostProcess }>
  protect(active: HostProcess, standby: HostProcess): Promise<void>
  /** Starts an in-sync standby for a host that has taken over, so that no new guest must boot. */
  addStandby(active: HostProcess): Promise<HostProcess>
}

export interface FaultInit {
  readonly load?: GuestLoad
  readonly changes?: Partial<ClusterInit>
}

/** Creates a cluster, whose processes are ended when the test finishes. */
export async function makeFaultKit({ load, changes }: FaultInit = {}): Promise<FaultKit> {
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-fault-'))
  const qemu = await probeQemu()
  const guest = await prepareGuestImage()
  const cluster = new Cluster(
    { folder, program: PROGRAM },
    {
      vm: 'tested',
      qemu,
      accelerator: 'tcg',
      guest,
      kernelArguments: guestKernelArguments(qemu.architecture, {
        memoryMebibytes: 8,
        pagesPerTick: 50,
        ...load,
      }),
      memoryBytes: 96 * 2 ** 20,
      intervalMs: 50,
      ttlMs: 1_000,
      ...changes,
    },
  )
  onTestFinished(async () => {
    await cluster.stop()
    await rm(folder, { recursive: true, force: true })
  })
  const signal = AbortSignal.timeout(PATIENCE_MS)
  await cluster.startLeaseServer(signal)
  const protect = async (active: HostProcess, standby: HostProcess): Promise<void> => {
    await standby.until(() => standby.isReady, signal)
    active.tell({ type: 'peers', peers: [standby.id] })
    await active.until(() => active.inSync.includes(standby.id), signal)
  }
  return {
    cluster,
    folder,
    signal,
    protect,
    addStandby: async (active) => {
      const standby = cluster.startHost('backup')
      await protect(active, standby)
      return standby
    },
    protectedPair: async () => {
      const active = cluster.startHost('active')
      const standby = cluster.startHost('backup')
      await active.until(() => active.firstTick, signal)
      await protect(active, standby)
      return { active, standby }
    },
  }
}

/** Waits until the guest has printed `count` more counters than now. */
export async function ticks(host: HostProcess, count: number, signal: AbortSignal): Promise<void> {
  const from = host.lastTick?.tick ?? 0
  await host.until(() => (host.lastTick?.tick ?? 0) >= from + count, signal)
}

/** Kills an active host and its QEMU at once, as a power failure would. */
export function killHost(host: HostProcess): void {
  host.kill('SIGKILL')
  signalIfAlive(host.qemuPid, 'SIGKILL')
}

/**
 * Corrupts one byte in the memory of a waiting QEMU, as a faulty RAM chip would. It picks an empty
 * page among many empty ones, which the guest is unlikely to use soon.
 */
export function damageMemory({ qemuPid }: HostProcess): void {
  const folder = `/proc/${qemuPid}/fd`
  const memory = readdirSync(folder).find((name) =>
    readlinkSync(`${folder}/${name}`).startsWith('/memfd:mycelium-guest'),
  )
  const file = openSync(`${folder}/${memory}`, 'r+')
  try {
    const { size } = fstatSync(file)
    const span = Buffer.alloc(EMPTY_BYTES)
    for (let start = 0; start + span.length <= size; start += span.length) {
      readSync(file, span, 0, span.length, start)
      if (span.some((byte) => byte !== 0)) continue
      writeSync(file, Buffer.of(1), 0, 1, start + span.length / 2)
      return
    }
    throw new Error('no memory of the guest is empty')
  } finally {
    closeSync(file)
  }
}

export function signalIfAlive(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal)
  } catch {
    // The process is gone, which the caller either wants or will notice.
  }
}
