/** Carries out the effects of a conversion's steps, which `core/disks/conversion.ts` defines. */
import { ConflictError, NotReadyError } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import type { Step } from '../../core/disks/conversion.ts'
import type { VmDefinition } from '../definition.ts'
import { startAgain, writeOff } from '../handlers/lifecycle.ts'
import type { VmManager } from '../vm-manager.ts'
import type { VmView } from '../leases/vm-view.ts'
import type { Job } from './jobs.ts'
import { checkScratchHost, needsScratchHost, scratchHostAway } from '../volume/scratch-host.ts'

/** What the guest prints when its volumes are safe. The other end is its `volumes.sh`. */
const GATHERED = 'guest: the volumes are on the data disk'
const NOT_GATHERED = /^guest: (cannot .*)$/
/** How long the guest may copy its volumes, which may fill terabytes. */
const GATHER_MS_MAX = 7 * 24 * 3_600_000

export interface StepDeps {
  readonly vms: VmManager
  readonly askHost: (node: NodeId, job: Job, signal: AbortSignal) => Promise<boolean>
}

export async function perform(
  deps: StepDeps,
  step: Step,
  vm: VmDefinition,
  signal: AbortSignal,
): Promise<void> {
  const { vms, askHost } = deps
  const { name, conversion: { id = '' } = {} } = vm
  switch (step) {
    case 'undo':
      return await reachScratchHost(deps, vm, signal)
    case 'begin':
    case 'boot':
    case 'switch':
      return
    case 'stop':
      await vms.leases.until(name, ({ active }) => active === undefined, { signal })
      // A guest that came back after its disk was copied would lose what it writes then.
      if (vm.disk) await writeOff(vms, vm)
      return
    case 'fill-volume':
      return await untilUndone(vms, vm, signal, (own) => fillVolume(deps, vm, id, own))
    case 'fill-folders':
      // Every host gets a copy, so that the failure of one loses nothing once the volume is gone.
      return await untilUndone(vms, vm, signal, async (own) => {
        for (const node of vm.hosts) await askHost(node, { type: 'import', vm: name, id }, own)
      })
    case 'gather':
      return await awaitGathering(vms, vm, signal)
    case 'start': {
      const isFree = ({ active }: VmView): boolean =>
        active === undefined || vms.definitions.get(name)?.isStopped === false
      await vms.leases.until(name, isFree, { signal })
      return await startAgain(vms, name, { signal })
    }
    case 'discard':
      return await discard(deps, vm, signal)
  }
}

/** Asks the host too, because one that has just died still counts as reachable. */
async function reachScratchHost(
  { vms, askHost }: StepDeps,
  vm: VmDefinition,
  signal: AbortSignal,
): Promise<void> {
  if (!needsScratchHost(vm)) return
  await checkScratchHost(vms.placement, vm)
  const job = { type: 'fetch-image', image: vm.image } as const
  await askHost(vm.hosts[0]!, job, signal).catch((cause: unknown) => {
    signal.throwIfAborted()
    throw scratchHostAway(vm, cause)
  })
}

/** Ends a copy when another command undoes the attempt, since the guest then needs its disk. */
async function untilUndone(
  { definitions }: VmManager,
  { name, shape = 0 }: VmDefinition,
  signal: AbortSignal,
  work: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const ended = new AbortController()
  const isLater = (now?: VmDefinition): true | undefined => (now?.shape ?? 0) > shape || undefined
  const end = (): void => ended.abort(new ConflictError('it was started or changed meanwhile'))
  definitions.until(name, isLater, ended.signal).then(end, end)
  await work(AbortSignal.any([signal, ended.signal])).finally(end)
}

async function fillVolume(
  { vms, askHost }: StepDeps,
  vm: VmDefinition,
  id: string,
  signal: AbortSignal,
): Promise<void> {
  await vms.volumes.createUnused(vm, { signal })
  for (const node of vm.hosts) {
    if (await askHost(node, { type: 'export', vm: vm.name, id }, signal))
      return await vms.volumes.checkUnused(vm, { signal })
  }
  throw new NotReadyError('no host has a complete copy of its disk')
}

/** Waits for the guest's one run. Its last console lines are recorded with its lease. */
async function awaitGathering(
  { leases }: VmManager,
  { name, bootEpoch }: VmDefinition,
  signal: AbortSignal,
): Promise<void> {
  await leases.until(name, ({ view }) => view.epoch > BigInt(bootEpoch), { signal })
  const { record } = await leases.until(name, ({ active }) => active === undefined, {
    signal,
    withinMs: GATHER_MS_MAX,
  })
  const lines = record?.lastLines?.map((line) => line.trim()) ?? []
  if (lines.includes(GATHERED)) return
  const [why] = lines.flatMap((line) => NOT_GATHERED.exec(line)?.[1] ?? [])
  throw new NotReadyError(`its guest ${why ?? 'has ended before it had copied its volumes'}`)
}

async function discard(
  { vms, askHost }: StepDeps,
  vm: VmDefinition,
  signal: AbortSignal,
): Promise<void> {
  const { name, hosts, unusedFolderId: id } = vm
  await vms.volumes.removeUnused(vm, { signal })
  if (id === undefined) return
  // A host that fails to remove its directory now does so in its sweep, a day later.
  await Promise.allSettled(
    hosts.map((node) => askHost(node, { type: 'discard', vm: name, id }, signal)),
  )
  signal.throwIfAborted()
}
