/** Compares the disks of guests with replicated memory, on request and on a schedule. */
import {
  type Finding,
  NotReadyError,
  ReconcileLoop,
  UsageError,
  withRemedy,
} from '@mycelium/component'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { isScrubDue } from '../../core/disks/scrub-schedule.ts'
import { type VmDefinition, volumeNameOf } from '../definition.ts'
import { FINDINGS } from '../findings.ts'
import { definitionOf } from '../store.ts'
import { describeScrub, type DiskScrub, diskScrub, isClean } from '../../schemas/disk-scrub.ts'
import { askCopy, type CopyRpcDeps } from './peer-rpc.ts'

const DAY_MS = 86_400_000
const POLL_MS = 60_000
/** How long a VM is left alone after a scheduled comparison has failed. */
const RETRY_MS = 3_600_000

export interface DiskScrubsDeps extends CopyRpcDeps {
  /** Returns the full nodes, in the same order on each of them. */
  readonly authorities: () => readonly NodeId[]
  readonly stopped: AbortSignal
}

/** Handles `vm.scrub`. */
export async function scrubVm(
  deps: DiskScrubsDeps,
  name: string,
  { signal }: AbortOptions,
): Promise<DiskScrub> {
  const vm = await definitionOf(deps.vms, name)
  if (vm.volume) {
    throw new UsageError(
      `the disk of ${name} is a volume: mycelium volume scrub ${volumeNameOf(vm)}`,
    )
  }
  if (!vm.disk) throw new UsageError(`${name} has no disk`)
  const { active } = await deps.vms.leases.view(name)
  if (active === undefined) throw new NotReadyError(`${name} does not run`)
  const until = signal ? AbortSignal.any([signal, deps.stopped]) : deps.stopped
  return await scrubOn(deps, { vm, node: active, isScheduled: false }, until)
}

/** Has the active host compare the disks, and records the result in the definition. */
async function scrubOn(
  deps: DiskScrubsDeps,
  { vm, node, isScheduled }: { vm: VmDefinition; node: NodeId; isScheduled: boolean },
  signal: AbortSignal,
): Promise<DiskScrub> {
  const { vms, clock, logger } = deps
  const failed = (why: string, remedy?: { readonly fix: string }): NotReadyError =>
    new NotReadyError(`the disks of ${vm.name} were not compared: ${why}`, remedy)
  const request = { type: 'scrub', isScheduled } as const
  const found = await askCopy(deps, { vm, node }, request, { signal, patienceMs: 0 }).catch(
    (error: unknown) => {
      signal.throwIfAborted()
      if (!isUnknownRequest(error)) throw failed(withRemedy(error))
      throw failed(`its host on ${node} is too old for that`, {
        fix: `upgrade ${node}, and then give its guests new host processes: mycelium upgrade renew`,
      })
    },
  )
  const scrub = diskScrub.parse({ ...(found as object), at: Math.floor(clock.unixMs()) })
  if (scrub.failure !== undefined && isClean(scrub)) throw failed(scrub.failure)
  const fields = { vm: vm.name, result: describeScrub(scrub) }
  logger.log(isClean(scrub) ? 'info' : 'warn', 'the disks of a VM were compared', fields)
  const record = (now: VmDefinition) => (now.id === vm.id ? { ...now, scrub } : undefined)
  await vms.definitions.change(vm.name, record, { signal })
  return scrub
}

/**
 * Returns true if a daemon or a host process does not know the type of a request. One of an earlier
 * release has no code for that, and sends the issues that its schema has found.
 */
function isUnknownRequest(error: unknown): boolean {
  return messageOf(error).includes('"invalid_union"')
}

/** Starts each comparison that is due, one at a time, until the node stops. */
export async function scheduleScrubs(deps: DiskScrubsDeps, intervalDays: number): Promise<void> {
  const { clock, vms, self, isAuthority, isReachable, stopped: signal } = deps
  const times = { startedAt: clock.unixMs(), intervalMs: intervalDays * DAY_MS }
  const retryAt = new Map<string, number>()
  const isDue = ({ id, disk, isStopped, hosts, scrub }: VmDefinition): boolean =>
    disk !== undefined &&
    !isStopped &&
    hosts.length > 1 &&
    !retryAt.has(id) &&
    isScrubDue({ ...times, id, lastAt: scrub?.at }, clock.unixMs())
  const init = { name: 'scrubs of VMs', intervalMs: POLL_MS, firstDelayMs: POLL_MS, signal }
  await new ReconcileLoop(deps, init).run(async () => {
    for (const [id, at] of retryAt) if (clock.now() >= at) retryAt.delete(id)
    if (!vms.areKnown || !isAuthority(self)) return
    for (const { name } of vms.definitions.all) {
      // The comparison before this one may have taken hours.
      const vm = vms.definitions.get(name)
      if (!vm || !isDue(vm)) continue
      const { active: node } = await vms.leases.view(name)
      if (node === undefined) continue
      // Only a full node can record the result, so one of them acts for any other host.
      const starter = [node, ...deps.authorities()].find(
        (one) => isAuthority(one) && isReachable(one),
      )
      if (starter !== self) continue
      retryAt.set(vm.id, Infinity)
      await scrubOn(deps, { vm, node, isScheduled: true }, signal).finally(() => {
        retryAt.set(vm.id, clock.now() + RETRY_MS)
      })
    }
  })
}

/** Returns what the last comparison of a VM's disks has found. */
export function scrubFindings({ name: vm, disk, scrub }: VmDefinition): Finding[] {
  if (!disk || !scrub || isClean(scrub)) return []
  const kind = scrub.lostBytes > 0 ? 'vm-disk-damaged' : 'vm-disk-differed'
  return [FINDINGS[kind]({ vm, found: describeScrub(scrub) })]
}
