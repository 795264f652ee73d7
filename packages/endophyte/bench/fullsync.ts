/**
 * Compares a full sync of a guest's memory with QEMU's own live migration. The two alternate in one
 * run, between processes over Unix sockets, each time to a waiting QEMU. The guest is paused so
 * that both copy the same data, and each result is checked by page hashes. Speeds count only
 * non-zero pages.
 *
 * The full sync is measured in two ways. `join` is a standby joining an active host that already
 * replicates, as after a failover. `start` adds the active host's one-time work: opening its
 * tracker and hashing the memory. QEMU keeps nothing between migrations. The lower bound is
 * `channel`: the same number of bytes sent into the standby's memory without encoding or checks.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { NodeId } from '@mycelium/interface'
import {
  CHUNK_BYTES_MAX,
  createBoottimeClock,
  createPrimary,
  JOIN_PAGES_MAX,
  PAGE_BYTES,
  type RamPrimary,
} from '@mycelium/ram'
import { createSystemRandom } from '@mycelium/identity'
import { createUnixChannels } from '@mycelium/rhizomorph'
import { median, spread } from '@mycelium/test-support/statistics'
import { migrationEnd } from '../src/qemu/migration.ts'
import type { Qemu } from '../src/qemu/qemu.ts'
import { BARE_PURPOSE, hashOf, startStandby } from './kit/standby.ts'
import { cpuSecondsOf, ownCpuSeconds } from '@mycelium/test-support/cpu-time'
import {
  boot,
  type Guest,
  type GuestHost,
  type GuestInit,
  prepareGuestHost,
  startGuest,
  ticksOf,
} from './kit/guest.ts'

const MIB = 2 ** 20
const HASH_BYTES = 8

/** The guest sizes and working sets, and the number of samples for each method. */
const VARIANTS = [
  { memoryMebibytes: 256, workingSetMebibytes: 160, samples: 7 },
  { memoryMebibytes: 1_024, workingSetMebibytes: 800, samples: 3 },
] as const

/** `undefined` means a single stream. */
const MULTIFD_CHANNELS = [undefined, 2, 4] as const

/** 100 GB/s is effectively no limit. QEMU's default is 128 MiB/s. */
const BANDWIDTH_BYTES_PER_S = 100_000_000_000

/** The allowed downtime is large so that QEMU finishes early. The guest is paused anyway. */
const DOWNTIME_MS = 10_000

/** How often the active host checks whether the standby is close enough to join. */
const POLL_INTERVAL_MS = 5

/** All samples of one method for one variant. */
interface Samples {
  readonly megabytesPerSecond: number[]
  readonly cpuSeconds: number[]
}

interface Sample {
  readonly ms: number
  readonly cpuSeconds: number
}

/** Returns the total size of a guest's non-zero pages, in bytes. */
async function contentBytes({ region }: Guest): Promise<number> {
  const hashes = await region.hashPages() // A zero page has the hash 0.
  let pages = 0
  for (let at = 0; at < hashes.byteLength; at += HASH_BYTES) {
    if (hashes.subarray(at, at + HASH_BYTES).some((byte) => byte !== 0)) pages++
  }
  return pages * PAGE_BYTES
}

/** The setup that all methods share. */
interface Setting {
  readonly host: GuestHost
  /** The waiting guest's configuration. The running guest differs only in its role. */
  readonly waiting: GuestInit
  readonly source: Guest
  /** The directory for sockets. */
  readonly folder: string
}

function expectEqual(ours: string, theirs: string, what: string): void {
  if (ours !== theirs) throw new Error(`${what}: the image is not that of the source`)
}

/** Measures the wall time and CPU time of `work`, including the CPU time that `others` reports. */
async function measure(others: () => Promise<number>, work: () => Promise<void>): Promise<Sample> {
  const cpuBefore = ownCpuSeconds() + (await others())
  const startMs = performance.now()
  await work()
  const ms = performance.now() - startMs
  return { ms, cpuSeconds: ownCpuSeconds() + (await others()) - cpuBefore }
}

// ---- ours

/** Lets a standby join, and returns once it holds a complete checkpoint. */
async function synchronise(primary: RamPrimary, qemu: Qemu): Promise<void> {
  for (;;) {
    const [status] = primary.standbys()
    if (status === undefined) throw new Error('the standby is lost')
    if (status.phase === 'in-sync') return
    if (status.phase === 'filling' && status.missingPages <= JOIN_PAGES_MAX) {
      await takeEpoch(primary, qemu)
    } else {
      await new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS))
    }
  }
}

/** Takes a checkpoint like the checkpoint loop, but without waiting for the next interval. */
async function takeEpoch(primary: RamPrimary, qemu: Qemu): Promise<void> {
  const epoch = await primary.beginEpoch()
  const { stopped, state } = qemu.stopAndSaveState()
  await stopped
  await epoch.capture()
  const full = await state
  await epoch.captureTail()
  const { acknowledged } = await epoch.seal({ full })
  await acknowledged
}

async function measureOurs({ host, waiting, source, folder }: Setting): Promise<{
  readonly start: Sample
  readonly join: Sample
}> {
  const id = 'standby' as NodeId
  const deps = { clock: createBoottimeClock(), random: createSystemRandom() }
  await using standby = await startStandby({ host, guest: waiting, folder, id })
  await using channels = createUnixChannels(deps, { local: 'active' as NodeId, folder })
  const { qemu, region } = source
  await using primary = createPrimary({ region, clock: deps.clock }, { writer: { pid: qemu.pid } })
  const others = async (): Promise<number> => (await standby.cpuSeconds()) + cpuSecondsOf(qemu.pid)
  const starting = await measure(others, async () => await primary.start())
  const joining = await measure(others, async () => {
    primary.attach(await channels.open(standby.id, 'bench'))
    await synchronise(primary, qemu)
  })
  expectEqual(await standby.hash(), await hashOf(region), 'ours')
  return {
    join: joining,
    start: {
      ms: starting.ms + joining.ms,
      cpuSeconds: starting.cpuSeconds + joining.cpuSeconds,
    },
  }
}

async function measureChannel(setting: Setting, bytes: number): Promise<Sample> {
  const { host, waiting, source, folder } = setting
  const id = 'standby' as NodeId
  const deps = { clock: createBoottimeClock(), random: createSystemRandom() }
  await using standby = await startStandby({ host, guest: waiting, folder, id })
  await using channels = createUnixChannels(deps, { local: 'active' as NodeId, folder })
  return await measure(standby.cpuSeconds, async () => {
    await using channel = await channels.open(id, BARE_PURPOSE)
    for (let sent = 0; sent < bytes; sent += CHUNK_BYTES_MAX) {
      const chunk = source.region.buffer.subarray(sent, sent + CHUNK_BYTES_MAX)
      await channel.send(chunk, { onReleased: () => {} })
    }
    await channel.flush()
  })
}

// ---- QEMU's own

async function setUp(qemu: Qemu, multifdChannels: number | undefined): Promise<void> {
  const isMultifd = multifdChannels !== undefined
  await qemu.qmp.execute('migrate-set-capabilities', {
    capabilities: [
      { capability: 'x-ignore-shared', state: false },
      { capability: 'multifd', state: isMultifd },
    ],
  })
  await qemu.qmp.execute('migrate-set-parameters', {
    'max-bandwidth': BANDWIDTH_BYTES_PER_S,
    'downtime-limit': DOWNTIME_MS,
    ...(isMultifd && { 'multifd-channels': multifdChannels }),
  })
}

async function measurePeer(
  { host, waiting, source, folder }: Setting,
  multifdChannels: number | undefined,
): Promise<Sample> {
  await using target = await startGuest(host, { ...waiting, isSandboxed: false })
  // QEMU refuses to migrate a guest again unless it has run in between.
  await source.qemu.cont()
  await source.qemu.stopAndSaveState().state
  const pids = [source.qemu.pid, target.qemu.pid]
  await setUp(source.qemu, multifdChannels)
  await setUp(target.qemu, multifdChannels)
  const uri = `unix:${join(folder, 'migration')}`
  await target.qemu.qmp.execute('migrate-incoming', { uri })
  const ends = [source, target].map(({ qemu }) => migrationEnd(qemu.qmp))
  const sample = await measure(
    async () => pids.reduce((sum, pid) => sum + cpuSecondsOf(pid), 0),
    async () => {
      await source.qemu.qmp.execute('migrate', { uri })
      for (const end of ends) {
        const status = await end
        if (status !== 'completed') throw new Error(`QEMU's migration ended with ${status}`)
      }
    },
  )
  expectEqual(await hashOf(target.region), await hashOf(source.region), "QEMU's")
  return sample
}

const WAYS = ['join', 'start', 'channel', ...MULTIFD_CHANNELS] as const
type Way = (typeof WAYS)[number]

const nameOf = (way: Way): string => {
  if (typeof way === 'string') return way
  return way === undefined ? 'QEMU' : `QEMU, multifd with ${way} channels`
}

/** Measures all methods in turn, `samples` times. */
async function measureVariant(
  host: GuestHost,
  { memoryMebibytes, workingSetMebibytes, samples }: (typeof VARIANTS)[number],
): Promise<{ readonly ways: ReadonlyMap<Way, Samples>; readonly mebibytes: number }> {
  const load = { memoryMebibytes: workingSetMebibytes, pagesPerTick: 0, tickMs: 100 }
  const waiting = { role: 'wait', memoryBytes: memoryMebibytes * MIB, load } as const
  const ways = new Map<Way, Samples>(
    WAYS.map((way) => [way, { megabytesPerSecond: [], cpuSeconds: [] }]),
  )
  await using source = await startGuest(host, { ...waiting, role: 'run' })
  const folder = mkdtempSync(join(tmpdir(), 'bench-'))
  const setting: Setting = { host, waiting, source, folder }
  let bytes = 0
  try {
    await boot(source, 1)
    // The first round is discarded, because it allocates memory that later rounds reuse.
    for (let sample = -1; sample < samples; sample++) {
      await ticksOf(source.qemu, 3)
      await source.qemu.stopAndSaveState().state
      bytes = await contentBytes(source)
      const note = (way: Way, { ms, cpuSeconds }: Sample): void => {
        if (sample < 0) return
        ways.get(way)?.megabytesPerSecond.push(bytes / ms / 1e3)
        ways.get(way)?.cpuSeconds.push((cpuSeconds * 2 ** 30) / bytes)
      }
      const ours = await measureOurs(setting)
      note('start', ours.start)
      note('join', ours.join)
      note('channel', await measureChannel(setting, bytes))
      for (const way of MULTIFD_CHANNELS) note(way, await measurePeer(setting, way))
      await source.qemu.cont()
    }
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
  return { ways, mebibytes: Math.round(bytes / MIB) }
}

export async function bench(): Promise<readonly object[]> {
  const host = await prepareGuestHost()
  const figures: object[] = []
  for (const variant of VARIANTS) {
    const { ways, mebibytes } = await measureVariant(host, variant)
    const of = (way: Way): Samples => ways.get(way) ?? { megabytesPerSecond: [], cpuSeconds: [] }
    const best = MULTIFD_CHANNELS.reduce((one, other) =>
      median(of(other).megabytesPerSecond) > median(of(one).megabytesPerSecond) ? other : one,
    )
    for (const way of ['join', 'start', 'channel'] as const) {
      for (const [unit, key] of [
        ['MB/s', 'megabytesPerSecond'],
        ['CPU s per GiB', 'cpuSeconds'],
      ] as const) {
        figures.push({
          name: `${way}, ${mebibytes} MiB of content`,
          unit,
          samples: variant.samples,
          ours: median(of(way)[key]),
          oursSpread: spread(of(way)[key]),
          peerName: nameOf(best),
          peer: median(of(best)[key]),
        })
      }
    }
  }
  return figures
}
