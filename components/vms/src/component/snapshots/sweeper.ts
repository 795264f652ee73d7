import { ReconcileLoop } from '@mycelium/component'
import { keptSnapshots } from '@mycelium/storage/component'
import * as z from 'zod'
import type { VmDefinition } from '../definition.ts'
import { diskNameOf } from '../disks/disk-folders.ts'
import { askCopy, type CopyRpcDeps } from './peer-rpc.ts'

const POLL_INTERVAL_MS = 2_000
/**
 * How often an unchanged list is compared, since a standby may take a snapshot late and a full disk
 * drops some. The disk of a stopped VM would have to be opened, and does not change.
 */
const SWEEP_MS = { running: 60_000, stopped: 3_600_000 } as const

interface Swept {
  /** The ids that the definition listed, and those that this node had. */
  readonly listed: string
  readonly stored: readonly string[]
  readonly until: number
}

/** Deletes this node's snapshots that their VMs no longer list, until `signal` aborts. */
export async function sweepSnapshots(deps: CopyRpcDeps, signal: AbortSignal): Promise<void> {
  const { clock, self, vms, logger } = deps
  let swept = new Map<string, Swept>()
  const init = { name: 'snapshots of VMs', intervalMs: POLL_INTERVAL_MS, signal } as const
  await new ReconcileLoop(deps, init).run(async () => {
    const before = swept
    swept = new Map()
    for (const vm of vms.areKnown ? vms.definitions.all : []) {
      if (!vm.disk || !vm.snapshots || !vm.hosts.includes(self)) continue
      const kept = keptSnapshots(vm, clock.unixMs())
      const listed = kept.map(({ id, sizeBytes }) => `${id} ${sizeBytes}`).join()
      const last = before.get(vm.id)
      if (last) swept.set(vm.id, last)
      if (last?.listed === listed && clock.now() < last.until) continue
      try {
        const stored = await sweep(deps, vm, signal)
        const until = clock.now() + SWEEP_MS[vm.isStopped ? 'stopped' : 'running']
        swept.set(vm.id, { listed, stored, until })
        for (const { id, name: snapshot } of kept) {
          if (last?.stored.includes(id) && !stored.includes(id))
            logger.log('warn', 'a snapshot is lost here, as on a full disk', {
              vm: vm.name,
              snapshot,
            })
        }
      } catch (error) {
        logger.log('debug', 'old snapshots not removed', { vm: vm.name, error: String(error) })
      }
    }
  })
}

/** Returns the ids that this node had. */
async function sweep(deps: CopyRpcDeps, vm: VmDefinition, signal: AbortSignal): Promise<string[]> {
  const { clock, self: node, vms } = deps
  const options = { signal, patienceMs: 0 }
  const stored = z
    .array(z.string())
    .parse(await askCopy(deps, { vm, node }, { type: 'list' }, options))
  if (stored.length === 0) return stored
  // An entry is written before its snapshot is taken, so a definition read now has all of these.
  const now = await vms.definitions.find(vm.name, { signal })
  if (now === undefined || diskNameOf(now) !== diskNameOf(vm)) return stored
  const kept = keptSnapshots(now, clock.unixMs())
  for (const id of stored.filter((one) => !kept.some((entry) => entry.id === one)))
    await askCopy(deps, { vm, node }, { type: 'remove', id }, options)
  return stored
}
