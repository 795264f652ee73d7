/**
 * Returns a VM's disk to a snapshot. The definition records the rollback first, which stops the VM
 * and keeps it from booting. Every later step can be repeated, so any full node can finish it.
 */
import { ConflictError, NotReadyError, ReconcileLoop, withRemedy } from '@mycelium/component'
import {
  type NewSnapshot,
  newSnapshotId,
  type Snapshots,
  type SnapshotView,
  withNewSnapshot,
} from '@mycelium/storage/component'
import { type VmDefinition, volumeNameOf, withVersion } from '../definition.ts'
import { startAgain, stoppedOn, writeOff } from '../handlers/lifecycle.ts'
import { definitionOf } from '../store.ts'
import { ifVmUnlocked, type VmLockDeps, withVmLock } from '../leases/vm-lock.ts'
import {
  askStopped,
  completeHostsOf,
  holdersOf,
  type Outcomes,
  snapshotsByHost,
} from './host-snapshots.ts'
import type { CopyRpcDeps } from './peer-rpc.ts'
import { snapshotAway } from './snapshot-reader.ts'
import { checkUsable, takeListed } from './take.ts'

const RESUME_TIMES = { intervalMs: 2_000, retryMs: 15_000 } as const

export interface RollbackDeps extends CopyRpcDeps, VmLockDeps {
  readonly volumeSnapshots: Snapshots
}

type Details = Pick<NewSnapshot, 'details'>

/** Rolls back, and boots the VM if it ran. Returns the id of the snapshot that undoes that. */
export async function rollBack(
  deps: RollbackDeps,
  before: VmDefinition,
  target: SnapshotView,
  { details, signal }: Details & { readonly signal: AbortSignal },
): Promise<string> {
  const { vms, clock } = deps
  const { name } = before
  if (target.nodes.length === 0) throw snapshotAway(before, target.name)
  return await withVmLock(deps, name, { wait: true, signal }, async (held) => {
    signal.throwIfAborted()
    const { active } = await vms.leases.view(name)
    const undo = newSnapshotId()
    const begin = (now: VmDefinition): VmDefinition | undefined => {
      if (now.rollback?.undo === undo) return undefined
      if (now.id !== before.id) throw new ConflictError(`${name} has just been replaced`)
      checkUsable(now)
      const startsAgain = !now.isStopped || now.startsAgain
      const next = { ...stoppedOn(now, active), startsAgain, rollback: { to: target.id, undo } }
      const wish = { id: undo, reason: 'rollback', details } as const
      const snapshots = now.disk ? withNewSnapshot(next, wish, clock.unixMs()) : now.snapshots
      return withVersion({ ...next, snapshots })
    }
    const vm = await vms.definitions.change(name, begin, { signal: held })
    // From here on it is finished even if its caller has gone.
    if (vm.disk) return await finishOnHosts(deps, vm, held).then(() => undo)
    return await finishOnVolume(deps, vm, { details, signal: held })
  })
}

/** Has a full node finish the rollbacks whose daemon has died, until `signal` aborts. */
export async function resumeRollbacks(deps: RollbackDeps, signal: AbortSignal): Promise<void> {
  const { vms, self, isAuthority } = deps
  const init = { name: 'rollbacks of VMs', signal, ...RESUME_TIMES }
  await new ReconcileLoop(deps, init).run(async () => {
    if (!vms.areKnown || !isAuthority(self)) return
    const pending = vms.definitions.all.filter(({ rollback }) => rollback)
    const outcomes = await Promise.allSettled(pending.map((vm) => resumeRollback(deps, vm)))
    for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason
  })
}

/** It does nothing while another daemon is at work. */
async function resumeRollback(deps: RollbackDeps, { name }: VmDefinition): Promise<void> {
  await ifVmUnlocked(deps, name, async (held) => {
    const vm = await definitionOf(deps.vms, name)
    if (vm.rollback === undefined) return
    if (vm.disk) await finishOnHosts(deps, vm, held)
    else await finishOnVolume(deps, vm, { signal: held })
    deps.logger.log('info', 'interrupted rollback of a VM finished', { vm: name })
  })
}

/** The volume finishes what it has begun before it is attached, so the VM is free in any case. */
async function finishOnVolume(
  deps: RollbackDeps,
  vm: VmDefinition,
  options: Details & { readonly signal: AbortSignal },
): Promise<string> {
  const { vms, volumeSnapshots } = deps
  const volume = volumeNameOf(vm)
  try {
    await vms.leases.until(vm.name, ({ active }) => active === undefined, options)
    const target = (await volumeSnapshots.list(volume, options)).find(
      ({ id }) => id === vm.rollback?.to,
    )
    if (target === undefined) throw notRolledBack(vm, 'its snapshot has been removed')
    return (await volumeSnapshots.rollBack(volume, target.name, options)).id
  } finally {
    await end(deps, vm, options.signal)
  }
}

/** If it rejects, the VM either keeps its data and is free to boot, or the rollback is pending. */
async function finishOnHosts(
  deps: RollbackDeps,
  vm: VmDefinition,
  signal: AbortSignal,
): Promise<void> {
  const { vms } = deps
  const { name, snapshots = [], rollback: { to: id = '', undo = '' } = {} } = vm
  await vms.leases.until(name, ({ active }) => active === undefined, { signal })
  if (snapshots.find((one) => one.id === undo)?.sizeBytes === undefined) {
    try {
      await writeOff(vms, vm)
      await takeListed(deps, vm, undo, signal)
    } catch (cause) {
      // No host has been asked to change its copy yet.
      await end(deps, vm, signal)
      throw notRolledBack(vm, withRemedy(cause))
    }
  }
  const attempt = async (): Promise<Outcomes> => {
    const nodes = holdersOf(await snapshotsByHost(deps, vm, signal), id)
    return await askStopped(deps, { vm, nodes }, { type: 'roll-back', id }, signal)
  }
  // A host that has failed midway finishes when it opens the disk again, and then says so.
  const first = await attempt()
  const { values, failures } = first.values.size > 0 ? first : await attempt()
  const isDone = values.size > 0
  // The new lease shuts out every other copy, also one whose host may have rolled back unseen.
  const inSync = isDone ? [...values.keys()] : await completeHostsOf(deps, vm, signal)
  await vms.leases.nameComplete(name, { inSync, ...(!isDone && { mayDiffer: true }) })
  await end(deps, vm, signal)
  if (!isDone) throw notRolledBack(vm, failures.join('; ') || 'no reachable host has the snapshot')
}

async function end({ vms }: RollbackDeps, vm: VmDefinition, signal: AbortSignal): Promise<void> {
  const ended = (now: VmDefinition): VmDefinition | undefined =>
    now.rollback?.undo === vm.rollback?.undo
      ? withVersion({ ...now, rollback: undefined })
      : undefined
  await vms.definitions.change(vm.name, ended, { signal })
  await startAgain(vms, vm.name, { signal })
}

function notRolledBack({ name }: VmDefinition, why: string): NotReadyError {
  return new NotReadyError(`${name} keeps its data, because the rollback failed: ${why}`)
}
