/** Sets up the snapshots and comparisons of VM disks in a daemon. */
import { isReachable } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import type { CommandResult } from '../commands.ts'
import { type DiskScrubsDeps, scheduleScrubs, scrubVm } from './disk-scrubs.ts'
import type { VmManagerDeps } from '../context.ts'
import type { VmManager } from '../vm-manager.ts'
import type { VmDisks } from '../vms-of-node.ts'
import { DISK_REQUESTS, serveCopy } from './peer-rpc.ts'
import { resumeRollbacks, type RollbackDeps } from './rollback.ts'
import { sweepSnapshots } from './sweeper.ts'
import { NetworkVmDisks } from './vm-disks.ts'

export interface RunningSnapshots extends AsyncDisposable {
  readonly vmDisks: VmDisks
  readonly scrub: (name: string, options: AbortOptions) => Promise<CommandResult<'vm.scrub'>>
  /** Starts to serve other nodes, delete old snapshots, finish rollbacks and compare disks. */
  readonly start: () => void
}

export function createSnapshots(
  context: VmManagerDeps,
  vms: VmManager,
  scrubDays: number,
): RunningSnapshots {
  const { membership, primary } = context
  const stopping = new AbortController()
  const self = membership.node
  const deps: RollbackDeps & DiskScrubsDeps = {
    ...{ ...context, vms, self },
    ...{ leases: primary.leases, stopped: stopping.signal },
    isAuthority: (node) => membership.status().network?.authorities.includes(node) === true,
    authorities: () => membership.status().network?.authorities.toSorted() ?? [],
    isReachable: (node) => node === self || isReachable(context, node),
  }
  let running: Promise<unknown> = Promise.resolve()
  return {
    vmDisks: new NetworkVmDisks(deps),
    scrub: async (name, options) => ({ name, scrub: await scrubVm(deps, name, options) }),
    start: () => {
      running = Promise.all([
        DISK_REQUESTS.serve(deps, (channel) => serveCopy(deps, channel), stopping.signal),
        ...[sweepSnapshots, resumeRollbacks].map((run) => run(deps, stopping.signal)),
        scheduleScrubs(deps, scrubDays),
      ])
    },
    [Symbol.asyncDispose]: async () => {
      stopping.abort(new Error('the node stops'))
      await running
    },
  }
}
