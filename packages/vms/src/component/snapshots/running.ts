/** Sets up the snapshots of VMs in a daemon. */
import { isReachable } from '@mycelium/component'
import type { VmManagerDeps } from '../manager/context.ts'
import type { VmManager } from '../manager/vm-manager.ts'
import type { VmDisks } from '../vms-of-node.ts'
import { serveCopies } from './peer-rpc.ts'
import { resumeRollbacks, type RollbackDeps } from './rollback.ts'
import { sweepSnapshots } from './sweeper.ts'
import { NetworkVmDisks } from './vm-disks.ts'

export interface RunningSnapshots extends AsyncDisposable {
  readonly vmDisks: VmDisks
  /** Starts to serve other nodes, to delete old snapshots and to finish rollbacks. */
  readonly start: () => void
}

export function createSnapshots(context: VmManagerDeps, vms: VmManager): RunningSnapshots {
  const { membership, primary } = context
  const stopping = new AbortController()
  const self = membership.node
  const deps: RollbackDeps = {
    ...{ ...context, vms, self },
    ...{ leases: primary.leases, stopped: stopping.signal },
    isAuthority: (node) => membership.status().network?.authorities.includes(node) === true,
    isReachable: (node) => node === self || isReachable(context, node),
  }
  let running: Promise<unknown> = Promise.resolve()
  return {
    vmDisks: new NetworkVmDisks(deps),
    start: () => {
      running = Promise.all(
        [serveCopies, sweepSnapshots, resumeRollbacks].map((run) => run(deps, stopping.signal)),
      )
    },
    [Symbol.asyncDispose]: async () => {
      stopping.abort(new Error('the node stops'))
      await running
    },
  }
}
