/** Takes the measurements of `mycelium doctor --report`. */
import { freemem } from 'node:os'
import type { MemberStatus, NodeStatus } from '@mycelium/component'
import { type CommandContext, type NodeOptions, pathsOf } from '@mycelium/component/cli'
import { toDo } from '@mycelium/interface/errors'
import { MEMORY_NEEDED_BYTES } from '../core/doctor.ts'
import {
  type Guests,
  type HardwareReport,
  type Link,
  type Pause,
  publicReport,
  type Takeover,
} from '../core/hardware-report.ts'
import { DEFAULT_GUEST } from '../demo/options.ts'
import { drillMemory } from '../demo/run-demo.ts'
import { type DoctorOptions, findGuest } from '../doctor.ts'
import { DrillFailedError } from '../drill/until.ts'
import { carryOut } from '../node-client.ts'
import { measureDisk } from './disk.ts'
import { readMachine } from './machine.ts'
import { readReboots } from './read-reboots.ts'
import { openRunFolder } from './run-folder.ts'
import { Schedule, UnmeasurableError } from './schedule.ts'
import { ThrowawayGuest, type ThrowawayDeps } from './throwaway-guest.ts'

/** Three minutes, less the time for the start of the program and for writing the file. */
const TOTAL_MS = 172_000
const CLEANUP_MS = 15_000
/** The most that each part but the last may take, so that a stuck one leaves time for others. */
const MS_MAX = { guests: 60_000, disk: 10_000, reboots: 10_000, links: 30_000, takeover: 75_000 }
/** The most members whose links are measured. */
const LINKS_MAX = 2
/** The time of replication in the memory drill, which gives 100 checkpoints. */
const PAUSE_SECONDS = 10

export interface MeasureInit {
  /** The options that select the node on this machine. */
  readonly options: NodeOptions
  /** That node's status, if it responds. */
  readonly node: NodeStatus | undefined
  /** When the command began, as `performance.now()`. */
  readonly startedAt: number
  readonly mayDownload: NonNullable<DoctorOptions['mayDownload']>
}

/**
 * Measures this machine and its network. A part that fails or does not fit is listed as missing.
 * Rejects on abort, and if the data directory cannot be written.
 */
export async function measureHardware(
  { options, node, startedAt, mayDownload }: MeasureInit,
  context: CommandContext,
): Promise<HardwareReport> {
  const { signal, progress: note } = context
  await using folder = await openRunFolder(pathsOf(options).dataFolder)
  const machine = await readMachine()
  const totalMs = startedAt + TOTAL_MS - performance.now()
  const schedule = new Schedule({ signal, totalMs, cleanupMs: CLEANUP_MS, note })
  note('checking QEMU, KVM and page tracking')
  const guests = await schedule.run('guests', MS_MAX.guests, (part) =>
    findGuests({ signal: part.signal, onProgress: note, mayDownload }),
  )
  note("measuring the sync of the data directory's disk")
  const disk = await schedule.run('disk', MS_MAX.disk, (part) =>
    measureDisk(folder.path, part.signal),
  )
  const reboots = await schedule.run('reboots', MS_MAX.reboots, async (part) =>
    node?.network ? await readReboots(options, part.signal) : [],
  )
  note('measuring the links to other members, which are saturated for a few seconds')
  const links: Link[] = []
  const peers = (await schedule.run('links', MS_MAX.links, async () => peersOf(node))) ?? []
  for (const peer of peers.slice(0, LINKS_MAX)) {
    const link = await schedule.run('links', MS_MAX.links, (part) =>
      measureLink(options, peer, part.signal),
    )
    if (link) links.push(link)
  }
  note('measuring the takeover of a throw-away guest between two members')
  const takeover = await schedule.run('takeover', MS_MAX.takeover, async (part) => {
    if (node === undefined) throw new UnmeasurableError('no-node')
    return await takeOver({ ...part, options, self: node.node, folder, context }, node, guests)
  })
  note(`measuring the pause of checkpoints${takeover ? '' : ', and a takeover,'} on this machine`)
  const alone = await schedule.run('pause', Infinity, async (part) => {
    if (guests === null) throw new UnmeasurableError('no-guest')
    return await drillAlone(takeover ? 0 : 1, { ...context, signal: part.signal })
  })
  return publicReport({
    version: context.program?.().version ?? null,
    seconds: Math.ceil((performance.now() - startedAt) / 1_000),
    ...{ machine, guests, disk, links, missing: schedule.missing },
    takeover: takeover ?? alone?.takeover ?? null,
    pause: alone?.pause ?? null,
    reboots: reboots ?? [],
  })
}

async function findGuests(options: DoctorOptions): Promise<Guests> {
  const { qemu, guestImage, accelerator, tiers } = await findGuest(options)
  options.signal?.throwIfAborted()
  if ('problem' in qemu) throw new UnmeasurableError('no-guest', qemu.problem)
  if ('problem' in guestImage) {
    throw new UnmeasurableError('no-guest', toDo(guestImage.problem, guestImage.fix))
  }
  if ('problem' in tiers) throw new DrillFailedError(tiers.problem)
  return {
    qemu: qemu.value.split(' ').at(-1) ?? null,
    accelerator: accelerator?.name ?? null,
    tier: tiers.value.works[0] ?? null,
  }
}

/**
 * Returns the other connected members, the nearest first.
 * @throws {UnmeasurableError} there are none
 */
function peersOf(node: NodeStatus | undefined): readonly MemberStatus[] {
  if (node === undefined) throw new UnmeasurableError('no-node')
  const peers = node.members
    .filter(({ isSelf, state, isSilent }) => !isSelf && state === 'connected' && !isSilent)
    .toSorted((one, other) => (one.rttMs ?? Infinity) - (other.rttMs ?? Infinity))
  if (peers.length === 0) throw new UnmeasurableError('no-other-member')
  return peers
}

async function measureLink(
  options: NodeOptions,
  { node }: MemberStatus,
  signal: AbortSignal,
): Promise<Link> {
  const init = { paths: pathsOf(options), signal, silenceMs: 2 * MS_MAX.links }
  const { rows } = await carryOut('bench.net', { node, seconds: 1 }, init)
  const [all, plain] = ['all', 'tcp'].map((kind) => rows.find((row) => row.kind === kind))
  const megabitsOf = (row: typeof all) =>
    row ? Math.round(row.bytesPerSecond / 12_500) / 10 : null
  return {
    megabitsPerSecond: megabitsOf(all),
    plainTcpMegabitsPerSecond: megabitsOf(plain),
    rttMs: all?.rttMs ?? null,
    paths: rows.filter(({ kind }) => kind === 'link').length,
  }
}

async function takeOver(
  deps: ThrowawayDeps,
  node: NodeStatus,
  guests: Guests | null,
): Promise<Takeover> {
  const guest = new ThrowawayGuest(deps)
  // Commands for VMs would wait for a majority if the node is not ready.
  if (node.isReady) await guest.removeLeftovers()
  peersOf(node)
  if (guests === null) throw new UnmeasurableError('no-guest')
  return await guest.measure()
}

/** Runs `drill memory` with its default guest, so that its published figures are comparable. */
async function drillAlone(
  kills: number,
  context: CommandContext,
): Promise<{ readonly pause: Pause; readonly takeover: Takeover | null }> {
  if (freemem() < MEMORY_NEEDED_BYTES) throw new UnmeasurableError('no-memory')
  // The drill replicates before each kill and at its end.
  const options = { ...DEFAULT_GUEST, kills, seconds: PAUSE_SECONDS / (kills + 1) }
  const report = await drillMemory(options, { ...context, isLive: false, progress: () => {} })
  if (!report.ok) throw new DrillFailedError(report.failures.join('; '))
  const { accel: accelerator, tracker: tier, epochs: checkpoints, kills: [kill] = [] } = report
  const guest = { accelerator, guestMebibytes: options.memory }
  const local = { ...guest, isBetweenMembers: false, lagMsMedian: report.lagMsMedian }
  return {
    pause: { ...report, ...guest, tier, checkpoints },
    takeover: kill ? { ...local, silenceMs: kill.totalMs } : null,
  }
}
