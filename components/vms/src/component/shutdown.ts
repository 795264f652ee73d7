/**
 * The part of VMs in a shutdown of the whole network. A guest is stopped as for a change, with
 * `startsAgain`, so the repair loop of the first host that returns boots it.
 */
import {
  joinProgress,
  type ShutdownHook,
  type ShutdownProgress,
  type ShutdownStep,
  withRemedy,
} from '@mycelium/component'
import { isTestCopy } from '@mycelium/component/core'
import type { AbortOptions, Clock, MonotonicMs } from '@mycelium/interface'
import type { VmDefinition } from './definition.ts'
import { stoppedOn, writeOff } from './handlers/lifecycle.ts'
import { standbysIn, stateOf, type VmView } from './leases/vm-view.ts'
import type { VmManager } from './vm-manager.ts'

type Progress = Partial<ShutdownProgress>

export function shutdownHookOf(clock: Clock, vms: VmManager): Required<ShutdownHook> {
  const pressedAt = new WeakMap<object, MonotonicMs>()
  return {
    shutDown: async (step, options) => {
      if (step.scope === 'machine') {
        if (step.phase === 'flush') return joinProgress(endHosts(vms, step))
        const isDue = step.phase === 'stop' && !step.hasMajority && vms.areKnown
        return joinProgress(isDue ? pressButtons(vms, pressedAt, clock.now()) : [])
      }
      await vms.untilKnown(options)
      const steps = vms.definitions.all.map((vm) =>
        stopGuest(vms, vm, step, options).catch((error: unknown) => ({
          waits: [`${vm.name} to stop (${withRemedy(error)})`],
        })),
      )
      return joinProgress(await Promise.all(steps))
    },
  }
}

/** Takes the next step for one VM. */
async function stopGuest(
  vms: VmManager,
  vm: VmDefinition,
  { phase, nodes, running }: ShutdownStep,
  options: AbortOptions,
): Promise<Progress> {
  const { name, hosts } = vm
  // A conversion is undone after the next start, and a test copy never boots again.
  if (vm.conversion || isTestCopy(name) || !hosts.some((node) => nodes.includes(node))) return {}
  const now = await vms.leases.view(name)
  const { active } = now
  if (vm.isStopped && active === undefined) return vm.startsAgain ? await ended(vms, vm, now) : {}
  // That host would boot the guest again at once.
  const outsider = hosts.find((node) => running.includes(node))
  if (outsider && !vm.isStopped) return { problems: [`${name} is left to ${outsider}`] }
  // Only its owner may give up the memory of a guest without a disk.
  if (!vm.disk && !vm.volume && now.record?.state === 'running' && stateOf(vm, now) === 'lost')
    return {}
  if (phase === 'prepare') {
    const hasStandby = hosts.some((node) => node !== active && nodes.includes(node))
    const isBehind = vm.disk && active && hasStandby && standbysIn(now).length === 0
    return isBehind && !vm.isStopped ? { waits: [`a standby of ${name} to be in sync`] } : {}
  }
  const stop = (latest: VmDefinition): VmDefinition | undefined => {
    if (latest.conversion) return undefined
    if (!latest.isStopped) return { ...stoppedOn(latest, active), startsAgain: true }
    return phase === 'stop' || latest.isStopForced ? undefined : { ...latest, isStopForced: true }
  }
  if (stop(vm)) await vms.definitions.change(name, stop, options)
  return { waits: [`${name} to shut down`] }
}

/** Makes sure that no host resumes a stopped guest, and says how it has ended. */
async function ended(vms: VmManager, vm: VmDefinition, now: VmView): Promise<Progress> {
  const { name, disk, backups: standbyCount, shutdownSeconds, bootEpoch } = vm
  const { record, view } = now
  await writeOff(vms, vm)
  if (record === undefined || view.epoch <= BigInt(bootEpoch)) return {}
  // Only a guest that powers itself off leaves its last lines.
  const isCut = shutdownSeconds !== undefined && record.lastLines === undefined
  const isOnlyCopy = disk !== undefined && standbyCount > 0 && record.inSync.length === 0
  return {
    problems: [
      ...(isCut ? [`the power of ${name} was cut before it had shut down`] : []),
      ...(isOnlyCopy ? [`${name} had no standby in sync, so it returns only where it ran`] : []),
    ],
  }
}

/**
 * Has the guests on this machine shut down although no definition can say so. They cannot record
 * their end either, so each gets all its time. A guest on a volume is paused, and cannot react.
 */
function pressButtons(
  { hosts, definitions }: VmManager,
  pressedAt: WeakMap<object, MonotonicMs>,
  now: MonotonicMs,
): Progress[] {
  return [...hosts.byVm].map(([name, host]) => {
    const { shutdownSeconds, survive } = definitions.get(name) ?? {}
    if (host.state.role !== 'active' || shutdownSeconds === undefined || survive) return {}
    const since = pressedAt.get(host) ?? now
    pressedAt.set(host, since)
    hosts.end(name, 'guest')
    return now < since + shutdownSeconds * 1_000 ? { waits: [`${name} to shut down`] } : {}
  })
}

/** Ends the host processes that are left. To their guests this is a power cut. */
function endHosts(vms: VmManager, { hasMajority }: ShutdownStep): Progress[] {
  return vms.hostStates.map(([name, { role }]) => {
    vms.hosts.end(name, 'host')
    const isStopped = vms.areKnown && vms.definitions.get(name)?.isStopped === true
    const isCut = hasMajority && role === 'active' && !isStopped && !isTestCopy(name)
    return {
      waits: [`the host process of ${name} to end`],
      problems: isCut ? [`${name} was ended without a shutdown`] : [],
    }
  })
}
