/** Compares a VM with its manifest. The daemon, `deploy` and the Kubernetes operator share this. */
import type { CommandInput, CommandResult } from './commands.ts'

type NewVm = CommandInput<'vm.create'>
type Vm = CommandResult<'vm.create'>['vm']
export type Unmet = NonNullable<CommandResult<'vm.plan'>['unmet']>[number]

/** A setting in which a VM differs from its manifest. */
export interface VmChange {
  readonly setting: string
  readonly from: string
  readonly to: string
  /** Whether it can be changed while the guest runs, by a boot, or not at all. */
  readonly effect: 'live' | 'boot' | 'never'
  /** False if earlier releases ignored the setting, so that their VMs may differ in it. */
  readonly isConflict: boolean
}

/** Returns the settings with those lowered or omitted that cannot be met. */
export function withoutUnmet(wanted: NewVm, unmet: readonly Unmet[]): NewVm {
  const fitted: NewVm & Record<string, unknown> = { ...wanted }
  for (const { setting, instead } of unmet) {
    if (instead === undefined) delete fitted[setting]
    else fitted[setting] = instead
  }
  return fitted
}

const diskOf = (vm: Vm): number => vm.volume?.mebibytes ?? vm.diskMebibytes ?? 0
const yesOrNo = (isSo = false): string => (isSo ? 'yes' : 'no')

export function changesOf(existing: Vm, wanted: NewVm): VmChange[] {
  const both = (read: (vm: Vm | NewVm) => string | number) =>
    [`${read(existing)}`, `${read(wanted)}`] as const
  const disk = diskOf(existing)
  // A disk that has been grown since still satisfies the manifest.
  const sizes = [`${disk} MiB`, `${Math.max(disk, wanted.diskMebibytes ?? 0)} MiB`] as const
  const settings = [
    ['image', 'never', true, both((vm) => vm.image)],
    ['memory', 'boot', true, both((vm) => `${vm.memoryMebibytes} MiB`)],
    ['standbys', 'live', true, both((vm) => vm.backups)],
    ['survive', 'never', true, both((vm) => vm.survive ?? 'memory')],
    ['disk', 'boot', wanted.survive === 'disk', sizes],
    ['encrypt', 'never', true, [yesOrNo(existing.volume?.isEncrypted), yesOrNo(wanted.encrypt)]],
    ['pacing', 'boot', true, both((vm) => JSON.stringify(vm.pacing ?? {}))],
    ['maxDelay', 'live', false, both((vm) => (vm.maxDelayMs ? `${vm.maxDelayMs} ms` : 'auto'))],
    ['network', 'never', true, [yesOrNo(existing.address !== undefined), yesOrNo(wanted.network)]],
    ['cpuCores', 'boot', false, both((vm) => vm.cpus ?? 1)],
    ['diskBus', 'boot', false, both((vm) => vm.diskBus ?? 'virtio')],
    ['networkModel', 'boot', false, both((vm) => vm.networkModel ?? 'virtio')],
    ['selectionCriteria', 'live', false, both((vm) => vm.tuning?.selection ?? 'default')],
    ['dedicated', 'live', false, both((vm) => yesOrNo(vm.tuning?.isDedicated))],
    ['cpuPinning', 'boot', false, both((vm) => yesOrNo(vm.tuning?.cpuPinning))],
    ['hugePages', 'boot', false, both((vm) => yesOrNo(vm.tuning?.hugePages))],
    ['targetCount', 'boot', false, both((vm) => vm.tuning?.linkCount ?? 'default')],
    ['loadBalancing', 'boot', false, both((vm) => vm.tuning?.linkStrategy ?? 'adaptive')],
  ] as const
  return settings.flatMap(([setting, effect, isConflict, [from, to]]) =>
    from === to ? [] : { setting, from, to, effect, isConflict },
  )
}

/** Returns a text such as `memory 256 MiB, not 512 MiB`. */
export const describeDifference = ({ setting, from, to }: VmChange): string =>
  `${setting} ${from}, not ${to}`

/** Lists the differences for which `deploy` refuses a manifest unless it has `--replace`. */
export function differencesOf(existing: Vm, wanted: NewVm): string[] {
  return changesOf(existing, wanted)
    .filter(({ isConflict }) => isConflict)
    .map(describeDifference)
}

/** Returns the request that gives a VM the settings of its manifest, apart from its standbys. */
export function changeInputOf(existing: Vm, wanted: NewVm): CommandInput<'vm.change'> {
  const { name, memoryMebibytes, cpus, diskMebibytes = 0, pacing = {}, tuning = {} } = wanted
  const { diskBus = 'virtio', networkModel = 'virtio' } = wanted
  const disk = diskMebibytes > diskOf(existing) && { diskMebibytes }
  const { maxDelayMs = 0 } = wanted
  const target = maxDelayMs !== (existing.maxDelayMs ?? 0) && { maxDelayMs }
  return { name, memoryMebibytes, cpus, diskBus, networkModel, pacing, tuning, ...disk, ...target }
}
