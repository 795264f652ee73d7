import {
  type AttachedDisk,
  type BootingHostDeps,
  createBootingHost,
  type DiskRequest,
  type WatchPeer,
} from '@mycelium/endophyte'
import { readThreadTimes } from '@mycelium/interface/system'
import { askForDisk } from '../volume/ask-for-disk.ts'
import { awaitBootTurn, type GuestRole } from './guest-role.ts'
import type { LeaseRelease } from './lease-release.ts'
import { MemoryGovernor } from './memory-governor.ts'
import { RebootWatch } from './reboot-watch.ts'

/** Runs a guest on its volume, or waits as a standby to boot it from there. */
export const hostWithDisk: GuestRole = async (
  deps,
  { vm, setup, near, reporter, leaseRelease, adopt, turns, daemonPid, silentSince, tell },
) => {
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
  const attachDisk = async (request: DiskRequest): Promise<AttachedDisk> => {
    if (request.away !== undefined) reboot.followsFailure()
    if (request.resume === undefined) await awaitBootTurn({ turns, reporter }, request.signal)
    reboot.ended('queue')
    const disk = await askForDisk(asking, { vm, id, ttlMs }, request)
    reboot.ended('volume')
    return disk
  }
  const watchHost = reboot.timing(hostWatchOver(leaseRelease, deps.watchPeer), silentSince)
  const beforeBoot: MemoryGovernor['beforeBoot'] = (balloon, signal) =>
    governor.beforeBoot(balloon, signal)
  await using host = createBootingHost(
    { ...deps, watchHost, attachDisk, beforeBoot },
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
