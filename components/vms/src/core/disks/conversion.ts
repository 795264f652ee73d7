/**
 * The state machine that changes what survives a host failure, and keeps the VM's data (ADR 74).
 *
 * Its whole state is in the VM's definition. The shell carries out the effect of
 * {@link nextStep}, and then records {@link afterStep}. No effect changes the copy that the VM
 * boots from, and each attempt fills storage with a name of its own. So any attempt can be undone.
 */
import { diskBytesOf, type SizedDisk } from './disk-growth.ts'

export type Survival = 'memory' | 'disk' | 'restart'

/** An attempt that is in progress. The VM runs no services meanwhile. */
export interface Conversion {
  /** Identifies the attempt, and names the volume or the directories that it fills. */
  readonly id: string
  readonly to: Survival
  readonly stage: 'stopping' | 'stopped' | 'gathering'
  /** The fencing epoch of the VM's lease when this stage began. */
  readonly epoch: string
  /** True if the VM boots when the attempt has ended, whether or not it has succeeded. */
  readonly startsAgain: boolean
}

/** The fields of a VM's definition that a conversion reads and writes. */
export interface Convertible extends SizedDisk {
  readonly id: string
  readonly survive?: 'disk' | 'restart' | undefined
  readonly hosts: readonly string[]
  readonly isStopped: boolean
  readonly startsAgain?: boolean | undefined
  readonly bootEpoch: string
  readonly shape?: number | undefined
  readonly conversion?: Conversion | undefined
  readonly volumeId?: string | undefined
  readonly folderId?: string | undefined
  readonly unusedVolumeId?: string | undefined
  readonly unusedFolderId?: string | undefined
}

export interface Goal {
  /** A new random id for this attempt. */
  readonly id: string
  /** If absent, the VM keeps its mode, and only what an earlier attempt has left is settled. */
  readonly to?: Survival
}

/**
 * The steps, with their effects:
 *
 * - `begin`, `boot`, `switch`: none
 * - `undo`: checks that the host with the scratch disk, if there is one, is up
 * - `stop`: waits until the guest has ended
 * - `fill-volume`: creates the attempt's volume, and copies the replicated disk to it
 * - `fill-folders`: copies the volume to the attempt's directory on every host
 * - `gather`: waits until the guest has copied its scratch disk's data to its volume
 * - `start`: boots the VM
 * - `discard`: removes the unused volume and directories
 */
export type Step =
  | 'undo'
  | 'begin'
  | 'stop'
  | 'boot'
  | 'fill-volume'
  | 'fill-folders'
  | 'gather'
  | 'switch'
  | 'start'
  | 'discard'

export function survivalOf({ survive }: Pick<Convertible, 'survive'>): Survival {
  return survive ?? 'memory'
}

/** Returns true if an attempt is in progress, or has left storage behind. */
export function isUnsettled(vm: Convertible): boolean {
  return (vm.conversion ?? vm.unusedVolumeId ?? vm.unusedFolderId) !== undefined
}

/** Returns undefined when the goal is reached. */
export function nextStep(vm: Convertible, { id, to = survivalOf(vm) }: Goal): Step | undefined {
  const { conversion } = vm
  const from = survivalOf(vm)
  if (conversion === undefined) {
    if (from === to && vm.startsAgain) return 'start'
    if (isUnsettled(vm)) return 'discard'
    return from === to ? undefined : 'begin'
  }
  if (conversion.id !== id) return 'undo'
  switch (conversion.stage) {
    case 'stopping':
      return 'stop'
    case 'gathering':
      return 'gather'
    case 'stopped':
      if (from === 'restart') return 'boot'
      if (from === 'memory') return 'fill-volume'
      return conversion.to === 'memory' ? 'fill-folders' : 'switch'
  }
}

/** A step whose effect is complete and durable. */
export interface Completed {
  readonly step: Step
  readonly goal: Goal
  /** The definition for which the step was chosen. */
  readonly before: Convertible
  /** The fencing epoch of the VM's lease, read after the effect. */
  readonly epoch: string
}

/**
 * Returns the definition to record after a step.
 *
 * @returns undefined if the VM was changed or has run meanwhile, so that the attempt must end
 */
export function afterStep<Vm extends Convertible>(vm: Vm, completed: Completed): Vm | undefined {
  const { step, goal, before, epoch } = completed
  const { conversion } = vm
  if (vm.id !== before.id) return undefined
  if (step === 'start') return vm
  if (step === 'undo') return undone(vm)
  if (conversion?.id !== before.conversion?.id || vm.survive !== before.survive) return undefined
  if (conversion === undefined) {
    if (step === 'begin') return begun(vm, goal, epoch)
    return { ...vm, unusedVolumeId: undefined, unusedFolderId: undefined }
  }
  if (step === 'stop') return { ...vm, conversion: { ...conversion, stage: 'stopped', epoch } }
  if (step === 'gather') return committed(vm, conversion)
  const hasSameHosts = vm.hosts.toSorted().join() === before.hosts.toSorted().join()
  if (epoch !== conversion.epoch || !hasSameHosts) return undefined
  if (step !== 'boot') return committed(vm, conversion)
  const gathering = { ...conversion, stage: 'gathering' }
  return { ...reshaped(vm), conversion: gathering, isStopped: false, bootEpoch: epoch }
}

/** Returns the definition without its attempt. What that has filled stays listed as unused. */
export function undone<Vm extends Convertible>(vm: Vm): Vm {
  return vm.conversion ? ended(vm, vm.conversion) : vm
}

function begun<Vm extends Convertible>(vm: Vm, { id, to: last }: Goal, epoch: string): Vm {
  const from = survivalOf(vm)
  // A guest whose memory is replicated has no scratch disk, so the data moves in two conversions.
  const to = from === 'restart' ? 'disk' : last
  const startsAgain = !vm.isStopped || vm.startsAgain === true
  return {
    ...reshaped(vm),
    conversion: { id, to, stage: 'stopping', epoch, startsAgain },
    isStopped: true,
    startsAgain: undefined,
    // The new storage is listed before it exists, so that no crash can leave it unlisted.
    ...(from === 'memory' && { unusedVolumeId: id }),
    ...(to === 'memory' && { unusedFolderId: id }),
  }
}

/** Makes the VM boot from the new storage, and lists the old one as unused, in a single write. */
function committed<Vm extends Convertible>(vm: Vm, conversion: Conversion): Vm {
  const { id, to } = conversion
  const from = survivalOf(vm)
  const bytes = diskBytesOf(vm)
  return {
    ...ended(vm, conversion),
    survive: to === 'memory' ? undefined : to,
    isNew: false,
    earlierDiskBytes: undefined,
    unusedVolumeId: to === 'memory' ? (vm.volumeId ?? vm.id) : undefined,
    unusedFolderId: from === 'disk' ? undefined : (vm.folderId ?? vm.id),
    ...(to !== 'disk' && { folderId: id }),
    ...(to === 'memory' && { disk: { bytes }, volume: undefined }),
    ...(from === 'memory' && {
      disk: undefined,
      volume: { bytes, isEncrypted: false, stage: 'written' },
      volumeId: id,
    }),
  }
}

function ended<Vm extends Convertible>(vm: Vm, { startsAgain }: Conversion): Vm {
  const stopped = { isStopped: true, startsAgain: startsAgain || undefined }
  return { ...reshaped(vm), conversion: undefined, ...stopped }
}

/** Counts a change, so that no host process boots the guest with what it was told before. */
function reshaped<Vm extends Convertible>(vm: Vm): Vm {
  return { ...vm, shape: (vm.shape ?? 0) + 1 }
}
