/** A model of where all VMs are, on which failures and moves are tried out. */
import type { NodeId } from '@mycelium/interface'
import type { HostCandidate, HostRequest } from './plan-vm-hosts.ts'
import { type HostedVm, memoryTaken } from '../memory/vm-memory.ts'

/** The fields of a VM that anti-affinity depends on. */
export interface NamedVm {
  readonly name: string
  readonly apartFrom: readonly string[]
  readonly tuning?: HostRequest | undefined
}

/** A VM as it is now. `active` is absent unless it runs. */
export interface SurveyedVm extends HostedVm, NamedVm {
  /** The desired number of standbys. */
  readonly backups: number
  /** The standbys that are in sync. */
  readonly standbys: readonly NodeId[]
  /** True during a conversion or a drain of one of its hosts, when no move may begin. */
  readonly isChanging: boolean
  /** The reachable nodes that host VMs, as they suit this one. */
  readonly candidates: readonly HostCandidate[]
}

/** Returns true if either VM asks to be apart from the other, or from all. */
export function areApart(one: NamedVm, other: NamedVm): boolean {
  if (one.tuning?.isDedicated ?? other.tuning?.isDedicated) return true
  return one.apartFrom.includes(other.name) || other.apartFrom.includes(one.name)
}

/** The VMs after some changes. It keeps their candidates in step with those changes. */
export class VmLayout<Vm extends SurveyedVm> {
  readonly #before: readonly Vm[]
  readonly #changed = new Map<string, Vm>()

  constructor(vms: readonly Vm[]) {
    this.#before = vms
  }

  set(vm: Vm): void {
    this.#changed.set(vm.name, vm)
  }

  /** Returns the VM's candidates, with the memory and the VMs that they have after the changes. */
  candidatesOf(vm: Vm): HostCandidate[] {
    const isOther = ({ name }: Vm): boolean => name !== vm.name && this.#changed.has(name)
    const before = this.#before.filter(isOther)
    const now = [...this.#changed.values()].filter(isOther)
    return vm.candidates.map(({ freeMebibytes, ...one }) => {
      const added = (counts: (other: Vm) => boolean): number => {
        const isHere = (other: Vm): boolean => other.hosts.includes(one.node) && counts(other)
        return now.filter(isHere).length - before.filter(isHere).length
      }
      const taken = memoryTaken(one.node, now) - memoryTaken(one.node, before)
      return {
        ...one,
        vms: one.vms + added(() => true),
        rivals: one.rivals + added((other) => areApart(vm, other)),
        ...(freeMebibytes !== undefined && { freeMebibytes: freeMebibytes - taken }),
      }
    })
  }
}
