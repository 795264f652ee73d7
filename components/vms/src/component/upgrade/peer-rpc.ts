/** Asks daemons whether their host process of a VM is old, and has them end an old one. */
import { PeerRequest } from '@mycelium/component/peers'
import * as z from 'zod'
import { vmName } from '@mycelium/lan'
import type { VmManagerDeps } from '../context.ts'
import type { VmManager } from '../vm-manager.ts'
import { standbysIn } from '../leases/vm-view.ts'
import { runsReplacedFiles } from '../../replaced-files.ts'

const request = z.object({
  vm: vmName,
  /** Ends the process if it is an old standby, and `protector` is in sync. */
  end: z.object({ protector: z.string().optional() }).optional(),
})
const response = z.object({
  process: z.enum(['old', 'current', 'unknown']),
  isStandby: z.boolean(),
  /** False if the process has said that it could not resume the guest. */
  hasMemory: z.boolean(),
  /** False if this machine is known to host no VMs. */
  mayHost: z.boolean(),
})
export type HostReport = z.output<typeof response>

export const RENEWALS = new PeerRequest({
  name: 'vm-renewal',
  summary: 'ask whether the host process of a VM is of an old release',
  callers: 'members',
  exceptions: [
    {
      summary: 'end an old host process that is a standby',
      callers: 'full-nodes',
      refusal: 'only a full node may end a host process',
      matches: ({ end }) => end !== undefined,
    },
  ],
  request,
  response,
  timeoutMs: 5_000,
})

export function serveRenewals(context: VmManagerDeps, vms: VmManager): Disposable {
  return RENEWALS.serve(context, async ({ vm, end }) => {
    if (end === undefined) return await report(context, vms, vm)
    const { self } = RENEWALS.transportOf(context)
    // The guest may have failed over since the step was planned.
    const now = await vms.leases.view(vm)
    const isElsewhere = now.active !== undefined && now.active !== self
    const isProtected =
      end.protector === undefined || standbysIn(now).some((node) => node === end.protector)
    const { process, isStandby } = await report(context, vms, vm)
    if (isElsewhere && isProtected && process === 'old' && isStandby) vms.hosts.get(vm)?.end()
    return await report(context, vms, vm)
  })
}

async function report(
  { hosting, version }: VmManagerDeps,
  { hosts }: VmManager,
  vm: string,
): Promise<HostReport> {
  const mayHost = (): boolean => !hosting.isKnown || hosting.abilities !== undefined
  const host = hosts.get(vm)
  if (host?.pid === undefined) {
    const isSilent = host !== undefined || (await hosts.holdingOf(vm)) === 'unknown'
    const process = isSilent ? 'unknown' : 'current'
    return { process, isStandby: false, hasMemory: false, mayHost: mayHost() }
  }
  const isOld = host.release !== version || (await runsReplacedFiles(host))
  return {
    process: isOld ? 'old' : 'current',
    isStandby: host.state.role === 'backup' && !host.isEnding,
    hasMemory: host.state.hasMemory !== false,
    mayHost: mayHost(),
  }
}
