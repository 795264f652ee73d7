/** Moves VMs off a drained machine, and back when it resumes. */
import type { Departure } from '@mycelium/component'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import type { VmDefinition } from '../definition.ts'
import { drainedLast, standbysWanted } from '../placement/drained-hosts.ts'
import { vmMigrate } from '../handlers/migrate.ts'
import { CHECK_MS } from '../health/vm-health.ts'
import { setHosts } from '../moves/set-hosts.ts'
import { guestIdOf, RESTART, volumeIdOf } from './duties.ts'
import type { DrainDeps, VmSurvey } from './survey.ts'

/** The time in which a host has checked its files again, and all nodes have its report. */
const REPORT_MS = 5 * CHECK_MS

/** Takes the next step for one VM: it adds hosts, moves the guest, or gives up the drained host. */
export async function moveAway(
  deps: DrainDeps,
  { vm, active, inSync, others, volume }: VmSurvey,
  { node, state }: Departure,
  options: AbortOptions,
): Promise<void> {
  const { vms, workload } = deps
  const { name, hosts, backups: standbyCount, isStopped } = vm
  const isForGood = state === 'for-good'
  if (vm.conversion ?? vm.rollback ?? vm.isFilling) return
  if (isStopped ? !isForGood : active === undefined) return
  const targets = others.map((one) => one.node)
  // A replica that stays needs one more beside it. The volume itself moves one that goes for good.
  const isSpare = (one: NodeId): boolean => !volume?.copies.some((copy) => copy.node === one)
  if (volume && !isForGood && volume.copiesWanted === standbyCount + 1 && targets.some(isSpare))
    await vms.volumes.protect({ ...vm, backups: standbyCount + 1 }, options)
  if (!hosts.includes(node) && active !== node) return
  const all = drainedLast({ ...vm, hosts: [...new Set([...hosts, ...targets])] }, workload)
  if (all.join() !== hosts.join()) return await setHosts(vms, vm, { hosts: all }, options)
  const ready = targets.filter((one) => inSync.includes(one))
  const [to] = ready
  // The guest waits for its next standby, unless the system is going down anyway.
  const wanted = state === 'shutdown' ? 1 : Math.min(targets.length, standbyCount + 1)
  if (to === undefined || ready.length < wanted) return
  if (active === node) await vmMigrate(vms, { name, to }, options)
  else if (isForGood && !mayBeOutdated(deps, vm)) {
    const rest = hosts.filter((one) => one !== node)
    await setHosts(vms, vm, { hosts: rest }, options)
  }
}

/** Returns true while the hosts' reports may date from before a VM was stopped or got them. */
function mayBeOutdated({ clock, vms }: DrainDeps, { name, isStopped }: VmDefinition): boolean {
  if (!isStopped) return false
  const { isStopped: wasSeen = false } = vms.definitions.get(name) ?? {}
  return !wasSeen || Math.abs(clock.unixMs() - (vms.definitions.changedAt(name) ?? 0)) < REPORT_MS
}

/**
 * Takes the next step that gives one VM its earlier hosts.
 * @returns what it waits for
 */
export async function bringBack(
  deps: DrainDeps,
  { vm, active, inSync, others, volume }: VmSurvey,
  { node, moved, accepted }: Departure,
  options: AbortOptions,
): Promise<string | undefined> {
  const { vms, workload } = deps
  const { name, hosts, backups: standbyCount, survive } = vm
  if (vm.isStopped) return undefined
  if (volume?.copies.some((copy) => copy.node === node && copy.state !== 'in-sync'))
    return `the disk of ${name} to be in sync on ${node}`
  if (hosts.includes(node)) {
    if (active === undefined || vm.conversion) return `${name} to run, or to be stopped`
    if (!inSync.includes(node)) return `${name} to be in sync on ${node}`
    // A guest with a scratch disk stays, because it would find its old data again.
    const mayMove = survive === undefined || (survive === 'disk' && accepted.includes(RESTART))
    if (active !== node && mayMove && moved.includes(guestIdOf(name))) {
      await vmMigrate(vms, { name, to: node }, options)
      return `${name} to move back`
    }
    const drainOf = (one: NodeId) => (one === node ? undefined : workload?.drainOf?.(one))
    const count = standbysWanted(vm, { drainOf }) + 1
    const kept = [...new Set([active, node, ...hosts])].slice(0, count)
    const late = others.find((one) => kept.includes(one.node) && !inSync.includes(one.node))
    if (late) return `${name} to be in sync on ${late.node}`
    if (kept.length < hosts.length) await setHosts(vms, vm, { hosts: kept }, options)
  }
  if (moved.includes(volumeIdOf(name)) && volume?.copiesWanted === standbyCount + 2)
    await vms.volumes.protect(vm, options)
  return undefined
}
