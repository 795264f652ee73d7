/** Chooses the faults that follow the power failures of `drill week`, and prepares their needs. */
import { spawnSync } from 'node:child_process'
import { NotReadyError } from '@mycelium/component'
import { createSeededRandom } from '@mycelium/simulator'
import { scheduleWeek } from '../../core/week-schedule.ts'
import { createCpuGroups, hasCpuGroups } from '../sick/cpu-groups.ts'
import { isDiskFault, SICK_FAULTS, type SickFault } from '../sick/faults.ts'
import { hasFaultyDisks } from '../sick/faulty-disk.ts'
import type { WeekDrillInit } from './options.ts'

export interface Sickness extends AsyncDisposable {
  /** The drill's options, with `faults` and `cpuGroups`. */
  readonly init: WeekDrillInit
}

/**
 * Call it outside the drill's namespaces. A seed chooses only among the faults that this machine
 * can inject, and `note` names the others.
 * @throws {NotReadyError} it cannot inject a fault that the options name
 */
export function prepareSickness(init: WeekDrillInit, note: (line: string) => void): Sickness {
  for (const fault of init.faults ?? []) {
    const need = unmetNeedOf(fault)
    const fix = 'leave it out of --faults'
    if (need) throw new NotReadyError(`the fault ${fault} needs ${need}`, { fix })
  }
  const faults = init.faults ?? (init.steps ? [] : chooseFaults(init.seed, note))
  const groups = faults.includes('busy') ? createCpuGroups(2) : undefined
  return {
    init: { ...init, faults, cpuGroups: groups?.folders ?? [] },
    [Symbol.asyncDispose]: async () => await groups?.[Symbol.asyncDispose](),
  }
}

function chooseFaults(seed: number, note: (line: string) => void): readonly SickFault[] {
  const operations = (Object.keys(SICK_FAULTS) as SickFault[]).filter((fault) => {
    const need = unmetNeedOf(fault)
    if (need) note(`the fault ${fault} is left out, since it needs ${need}`)
    return !need
  })
  const steps = scheduleWeek({ seed, operations, victims: ['any'] }, createSeededRandom(2))
  return steps.map(({ operation }) => operation)
}

function unmetNeedOf(fault: SickFault): string | undefined {
  if (isDiskFault(fault) && !hasFaultyDisks()) return 'root, FUSE, loop devices and e2fsprogs'
  if (fault === 'busy' && !hasCpuGroups()) return 'root and the CPU controller of cgroups'
  if (fault === 'lossy-link' && spawnSync('nft', ['--version']).status !== 0) return 'nftables'
  return undefined
}
