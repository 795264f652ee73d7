/** Takes a snapshot of a disk that is replicated with its VM's memory. */
import { ConflictError, NotReadyError } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { pause, within } from '@mycelium/interface/system'
import {
  type NewSnapshot,
  newSnapshotId,
  withNewSnapshot,
  withoutSnapshot,
  withTakenSnapshot,
} from '@mycelium/storage/component'
import * as z from 'zod'
import type { VmDefinition } from '../definition.ts'
import { diskNameOf } from '../disks/disk-folders.ts'
import { askStopped, completeHostsOf, holdersOf, snapshotsByHost } from './host-snapshots.ts'
import { askCopy, type CopyRpcDeps, isTransient } from './peer-rpc.ts'

/** How long attempts are repeated while a guest starts, stops or is taken over. */
const PATIENCE_MS = 30_000
const RETRY_MS = 500
/** How long the active host may take. It flushes all that the guest has written. */
const TAKE_MS_MAX = 120_000
/** How long a standby is waited for. It gets the snapshot with the next checkpoint. */
const STANDBY_MS_MAX = 10_000
const POLL_INTERVAL_MS = 100

/** Adds a snapshot to the VM's definition, takes it, and returns its id. */
export async function takeSnapshot(
  deps: CopyRpcDeps,
  vm: VmDefinition,
  wish: NewSnapshot,
  signal: AbortSignal,
): Promise<string> {
  const { clock } = deps
  for (const until = clock.now() + PATIENCE_MS; ; await pause(RETRY_MS, signal, clock)) {
    // Each attempt has another id, because a failed one may have left a snapshot on one host.
    const id = newSnapshotId()
    const listed = await changeSnapshots(deps, vm, signal, (now) => {
      checkUsable(now)
      return withNewSnapshot(now, { ...wish, id }, clock.unixMs())
    })
    try {
      await takeListed(deps, listed, id, signal)
      return id
    } catch (error) {
      // An entry that stays behind expires.
      await changeSnapshots(deps, vm, signal, (now) => withoutSnapshot(now, id)).catch(() => {})
      if (!isTransient(error) || clock.now() >= until) throw error
    }
  }
}

/** Takes a snapshot that the definition lists already, and records it as taken. */
export async function takeListed(
  deps: CopyRpcDeps,
  vm: VmDefinition,
  id: string,
  signal: AbortSignal,
): Promise<void> {
  const size = await (vm.isStopped ? takeOfStopped : takeOfRunning)(deps, vm, id, signal)
  const sizeBytes = z.int().parse(size)
  await changeSnapshots(deps, vm, signal, (now) => withTakenSnapshot(now, { id, sizeBytes }))
}

/** Changes the list of snapshots, unless the VM has another disk by now. */
export async function changeSnapshots(
  { vms }: CopyRpcDeps,
  vm: VmDefinition,
  signal: AbortSignal,
  change: (now: VmDefinition) => VmDefinition['snapshots'],
): Promise<VmDefinition> {
  const changed = (now: VmDefinition): VmDefinition => {
    if (!now.disk || diskNameOf(now) !== diskNameOf(vm))
      throw new ConflictError(`${vm.name} has just got another disk`)
    return { ...now, snapshots: change(now) }
  }
  return await vms.definitions.change(vm.name, changed, { signal })
}

/** @throws {ConflictError} the disk is being filled, moved or rolled back */
export function checkUsable({ name, isFilling, conversion, rollback }: VmDefinition): void {
  if (isFilling) throw new ConflictError(`${name} has not got its data yet`)
  if (conversion) throw new ConflictError(`${name} is changing its --survive mode`)
  if (rollback) throw new ConflictError(`${name} is being rolled back`)
}

async function takeOfRunning(
  deps: CopyRpcDeps,
  vm: VmDefinition,
  id: string,
  signal: AbortSignal,
): Promise<unknown> {
  const { clock, vms } = deps
  const { active: node } = await vms.leases.view(vm.name)
  if (node === undefined) throw new NotReadyError(`no host runs ${vm.name}`)
  const size = await within(TAKE_MS_MAX, signal, (until) =>
    askCopy(deps, { vm, node }, { type: 'take', id }, { signal: until, patienceMs: 0 }),
  )
  const until = clock.now() + STANDBY_MS_MAX
  for (; clock.now() < until; await pause(POLL_INTERVAL_MS, signal, clock)) {
    const hosts: NodeId[] = [...((await vms.leases.view(vm.name)).record?.inSync ?? [])]
    const holders = holdersOf(await snapshotsByHost(deps, { ...vm, hosts }, signal), id)
    if (holders.length === hosts.length) break
  }
  return size
}

async function takeOfStopped(
  deps: CopyRpcDeps,
  vm: VmDefinition,
  id: string,
  signal: AbortSignal,
): Promise<unknown> {
  const complete = await completeHostsOf(deps, vm, signal)
  const { record } = await deps.vms.leases.view(vm.name)
  // After a crash, several copies have all that clients saw, and still differ in what followed.
  const areEqual = record?.state === 'stopped' && record.mayDiffer !== true
  const nodes = areEqual ? complete : complete.slice(0, 1)
  const { values, failures } = await askStopped(
    deps,
    { vm, nodes },
    { type: 'take-idle', id },
    signal,
  )
  const [size] = values.values()
  if (size !== undefined) return size
  throw new NotReadyError(`no snapshot of ${vm.name} was taken: ${failures.join('; ')}`)
}
