import {
  type AttachedDisk,
  type BootingHostDeps,
  createBootingHost,
  DiskError,
  type DiskRequest,
  type WatchPeer,
} from '@mycelium/endophyte'
import { readThreadTimes } from '@mycelium/interface/system'
import { askForDisk } from './ask-for-disk.ts'
import { lowerGuestPriority } from './cpu-priority.ts'
import { awaitBootTurn, type GuestRole, type RoleContext } from './guest-role.ts'
import type { LeaseRelease } from './lease-release.ts'
import { MemoryGovernor } from './memory-governor.ts'
import { RebootWatch } from './reboot-watch.ts'

/** Runs a guest on its volume, or waits as a standby to boot it from there. */
export const hostWithDisk: GuestRole = async (deps, context) => {
  const { vm, setup, near, reporter, leaseRelease, adopt, daemonPid, silentSince, tell } = context
  const { id, self, isFirst, ttlMs, bootEpoch } = setup
  const hasStandby = (): boolean => leaseRelease.heirs.length > 0
  const daemonMs = (): number => {
    const pid = daemonPid()
    const { ranMs = 0, waitedMs = 0 } = pid ? readThreadTimes({ pid, thread: pid }) : {}
    return ranMs + waitedMs
  }
  // A guest with a scratch disk would lose its data by a move, so it waits longer.
  const asking = { clock: deps.clock, near, hasStandby, ...(!setup.scratch && { daemonMs }) }
  const isProject = setup.systemDiskPath !== undefined
  using reboot = new RebootWatch({ clock: deps.clock, reporter }, { isProject })
  const { prepareEarlyBoot, awaitTurn } = bootTurnsOf(context)
  const attachDisk = async (request: DiskRequest): Promise<AttachedDisk> => {
    if (request.away !== undefined) reboot.followsFailure()
    if (request.resume === undefined) await awaitTurn(request.signal)
    reboot.ended('queue')
    const disk = await askForDisk(asking, { vm, id, ttlMs }, request)
    reboot.ended('volume')
    return disk
  }
  const watchHost = reboot.timing(hostWatchOver(leaseRelease, deps.watchPeer), silentSince)
  const beforeBoot: MemoryGovernor['beforeBoot'] = (balloon, signal) =>
    governor.beforeBoot(balloon, signal)
  await using host = createBootingHost(
    { ...deps, watchHost, attachDisk, prepareEarlyBoot, beforeBoot },
    {
      vm,
      self,
      isFirst,
      ttlMs,
      after: BigInt(bootEpoch),
      shutdownMs: setup.firmware ? (setup.shutdownSeconds ?? 0) * 1_000 : 0,
      prefersRunner: setup.scratch !== undefined,
      ownPorts: setup.ownPorts ?? [],
    },
  )
  using governor = new MemoryGovernor({ clock: deps.clock, host, reporter, tell }, setup)
  adopt({ host, governor, hasStandby })
  reporter.listen(host)
  reboot.listen(host)
  host.addEventListener('early-boot', ({ detail }) => {
    reporter.bootsEarly(detail)
    if (detail.state === 'started') lowerGuestPriority(detail.vcpuThreads)
  })
  host.addEventListener('lease', ({ detail: { at: grantedAt } }) => {
    reporter.boots()
    host.addEventListener('machine', () =>
      reporter.booted({ grantedAt, runningAt: deps.clock.now() }),
    )
  })
  leaseRelease.follow((heirs) => {
    host.setHeirs(heirs)
    host.setStandbys(leaseRelease.heirs)
  })
  reporter.has('backup')
  return await host.run()
}

/** An early boot takes a turn like any other, and keeps it when the lease is granted. */
export function bootTurnsOf(context: Pick<RoleContext, 'turns' | 'reporter' | 'volumeBytes'>): {
  readonly prepareEarlyBoot: NonNullable<BootingHostDeps['prepareEarlyBoot']>
  readonly awaitTurn: (signal: AbortSignal) => Promise<void>
} {
  let early: AbortSignal | undefined
  return {
    prepareEarlyBoot: async (signal) => {
      const sizeBytes = context.volumeBytes()
      if (sizeBytes === undefined) throw new DiskError('no daemon has named the size of its volume')
      const turn = await context.turns.take('boot', signal, { isEarly: true })
      if (signal.aborted) turn[Symbol.dispose]()
      signal.addEventListener('abort', () => turn[Symbol.dispose]())
      early = signal
      return { sizeBytes }
    },
    awaitTurn: async (signal) => {
      const hasTurn = early?.aborted === false
      early = undefined
      if (!hasTurn) await awaitBootTurn(context, signal)
    },
  }
}

/** Watches another host of the VM through each channel that its process opens to this one. */
export function hostWatchOver(
  leaseRelease: Pick<LeaseRelease, 'followChannels'>,
  watchPeer: WatchPeer | undefined,
): NonNullable<BootingHostDeps['watchHost']> {
  return (node, until, changed) =>
    leaseRelease.followChannels(node, until, (channel, signal) => {
      // The watch of the previous channel has ended, perhaps before it saw the host return.
      changed(false)
      watchPeer?.({ channel, role: 'standby', signal }, changed)
    })
}
