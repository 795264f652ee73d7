import { ReconcileLoop } from '@mycelium/component'
import { keptSnapshots } from '@mycelium/storage/component'
import * as z from 'zod'
import type { VmDefinition } from '../definition.ts'
import { diskNameOf } from '../disk-folders.ts'
import { askCopy, type CopyRpcDeps } from './peer-rpc.ts'

const POLL_INTERVAL_MS = 2_000
/** How often an unchanged list is compared, since a standby may take a snapshot late. */
const SWEEP_MS = 3_600_000

/** Deletes this node's snapshots that their VMs no longer list, until `signal` aborts. */
export async function sweepSnapshots(deps: CopyRpcDeps, signal: AbortSignal): Promise<void> {
  const { clock, self, vms, logger } = deps
  let swept = new Map<string, { readonly ids: string; readonly until: number }>()
  const init = { name: 'snapshots of VMs', intervalMs: POLL_INTERVAL_MS, signal } as const
  await new ReconcileLoop(deps, { ...init, failureLevel: 'debug' }).run(async () => {
    const before = swept
    swept = new Map()
    for (const vm of vms.definitions.all) {
      if (!vm.disk || !vm.snapshots || !vm.hosts.includes(self)) continue
      const ids = keptSnapshots(vm, clock.unixMs())
        .map(({ id }) => id)
        .join()
      const last = before.get(vm.id)
      try {
        const isDue = last?.ids !== ids || clock.now() >= last.until
        if (isDue) await sweep(deps, vm, signal)
        swept.set(vm.id, isDue ? { ids, until: clock.now() + SWEEP_MS } : last)
      } catch (error) {
        logger.log('debug', 'old snapshots not removed', { vm: vm.name, error: String(error) })
      }
    }
  })
}

async function sweep(deps: CopyRpcDeps, vm: VmDefinition, signal: AbortSignal): Promise<void> {
  const { clock, self: node, vms } = deps
  const options = { signal, patienceMs: 0 }
  const stored = z
    .array(z.string())
    .parse(await askCopy(deps, { vm, node }, { type: 'list' }, options))
  if (stored.length === 0) return
  // An entry is written before its snapshot is taken, so a definition read now has all of these.
  const now = await vms.definitions.find(vm.name, { signal })
  if (now === undefined || diskNameOf(now) !== diskNameOf(vm)) return
  const kept = keptSnapshots(now, clock.unixMs())
  for (const id of stored.filter((one) => !kept.some((entry) => entry.id === one)))
    await askCopy(deps, { vm, node }, { type: 'remove', id }, options)
}
