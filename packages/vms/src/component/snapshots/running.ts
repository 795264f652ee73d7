/** Sets up the snapshots of VMs in a daemon. */
import { isReachable } from '@mycelium/component'
import type { VmDefinition } from '../definition.ts'
import type { VmManager, VmManagerDeps } from '../vm-manager.ts'
import type { VmDisks } from '../vms-of-node.ts'
import { serveCopies } from './peer-rpc.ts'
import { resumeRollback, type RollbackDeps } from './rollback.ts'
import { sweepSnapshots } from './sweeper.ts'
import { NetworkVmDisks } from './vm-disks.ts'

export interface RunningSnapshots extends AsyncDisposable {
  readonly vmDisks: VmDisks
  /** Starts to serve other nodes, and to delete old snapshots. */
  readonly start: () => void
  /** Finishes an interrupted rollback in the background, since that may take long. */
  readonly resume: (vm: VmDefinition) => void
}

export function createSnapshots(context: VmManagerDeps, vms: VmManager): RunningSnapshots {
  const { clock, logger, channels, membership, primary, volumeSnapshots } = context
  const stopping = new AbortController()
  const self = membership.node
  const deps: RollbackDeps = {
    ...{ clock, logger, channels, vms, volumeSnapshots, self },
    ...{ leases: primary.leases, stopped: stopping.signal },
    isAuthority: (node) => membership.status().network?.authorities.includes(node) === true,
    isReachable: (node) => node === self || isReachable(context, node),
  }
  let running: Promise<unknown> = Promise.resolve()
  const resuming = new Map<string, Promise<void>>()
  return {
    vmDisks: new NetworkVmDisks(deps),
    start: () => {
      running = Promise.all([serveCopies, sweepSnapshots].map((run) => run(deps, stopping.signal)))
    },
    resume: (vm) => {
      if (resuming.has(vm.name) || !deps.isAuthority(self)) return
      const work = resumeRollback(deps, vm).catch((error: unknown) => {
        logger.log('warn', 'rollback of a VM not finished', { vm: vm.name, error: String(error) })
      })
      resuming.set(
        vm.name,
        work.finally(() => resuming.delete(vm.name)),
      )
    },
    [Symbol.asyncDispose]: async () => {
      stopping.abort(new Error('the node stops'))
      await Promise.all([running, ...resuming.values()])
    },
  }
}
