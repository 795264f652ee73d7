import type { Fault } from '@mycelium/component'
import { type DiskInit, type DiskState, holdsAll, readDiskState } from '@mycelium/endophyte'
import type { Clock, MonotonicMs, NodeId } from '@mycelium/interface'
import type { VmDefinition } from '../definition.ts'
import type { HostState } from '../host-wire.ts'
import type { VmView } from '../vm-view.ts'
import { fixOfLostDisk } from './describe-files.ts'
import type { DiskCopies } from './disk-copies.ts'
import type { FileReport } from './file-reports.ts'
import { RecentFault } from './recent-fault.ts'

/**
 * An outdated copy of a stopped VM's disk is replaced as a whole after so long. A VM that is
 * started before that sends only what differs.
 */
export const OUTDATED_MS = 60_000

export interface DiskCheckDeps {
  readonly clock: Clock
  readonly self: NodeId
  readonly copies: Pick<DiskCopies, 'fetch' | 'isOpen'>
  /** Rejects as a read of the lease. */
  readonly view: (name: string) => Promise<VmView>
  /** Of the VM's host process on this node, if there is one. */
  readonly hostState: (name: string) => HostState | undefined
  /** Other hosts of the VM that are reached and say that they have a good copy of its disk. */
  readonly sourcesOf: (vm: VmDefinition) => readonly NodeId[]
}

/** Checks this node's copy of the disk of one VM, and has it copied again while that is stopped. */
export class DiskCheck {
  readonly #deps: DiskCheckDeps
  readonly #disk: DiskInit
  readonly #fault: RecentFault
  /** Undefined: the files are missing or cannot be read. */
  #state: DiskState | undefined
  /** The copy has been here, so it is a fault if it is not. */
  #isExpected = false
  /** As {@link #isExpected}, if the first read of the lease shows that the VM has run. */
  #wasHosted: boolean
  /** The last read of the lease, and the definition at that time. */
  #known: { readonly vm: VmDefinition; readonly now: VmView } | undefined
  #isReading = false
  #outdatedSince: MonotonicMs | undefined
  report: FileReport['disk'] = 'unchecked'

  /** @param wasHosted - this node was a host of the VM before its daemon started */
  constructor(deps: DiskCheckDeps, disk: DiskInit, wasHosted: boolean) {
    this.#deps = deps
    this.#disk = disk
    this.#wasHosted = wasHosted
    this.#fault = new RecentFault(deps.clock)
  }

  get faults(): readonly Fault[] {
    return this.#fault.shown
  }

  /** Nobody runs the VM as it is defined here, and it could boot on this node. */
  canBoot(vm: VmDefinition): boolean {
    return this.#known?.vm === vm && this.#known.now.active === undefined && this.report === 'good'
  }

  /** Resolves when the files are checked. The lease may take longer, and is not waited for. */
  async check(vm: VmDefinition): Promise<void> {
    this.#state = await readDiskState(this.#disk).catch(() => undefined)
    this.#isExpected ||= this.#state !== undefined && !this.#deps.copies.isOpen(vm)
    if (this.#state === undefined && this.#isExpected) this.missed(vm)
    else if (this.#deps.hostState(vm.name)?.isDiskMissing) this.missed(vm)
    else if (this.#state && this.#state.kind !== 'incomplete') {
      this.#fault.repaired({
        message: `the disk of VM ${vm.name} was missing and has been copied again`,
        fix: `find out what removed ${this.#disk.folder}`,
      })
    }
    void this.#readLease(vm)
  }

  /** The files are gone, also if the host process alone has noticed it. */
  missed(vm: VmDefinition): void {
    this.#isExpected = true
    this.report = 'lacking'
    this.#fault.report({ name: 'vm-disk-missing', ...this.#describe(vm) })
  }

  #describe(vm: VmDefinition): Pick<Fault, 'message' | 'fix'> {
    const { name, hosts } = vm
    const message = `the disk of VM ${name} is missing in ${this.#disk.folder}`
    if (this.#deps.hostState(name)?.role === 'active') {
      const wait = 'it moves to a standby as soon as one has its disk'
      const add = `give it a standby (mycelium vm protect ${name} --standbys 1), or save its data`
      return {
        message: `${message}; the running VM still has the removed files open`,
        fix: `do not stop ${name}: ${hosts.length > 1 ? wait : add}`,
      }
    }
    if (this.#known?.now.active !== undefined || this.#deps.sourcesOf(vm).length > 0) {
      return { message, fix: `wait until it is copied from another host: mycelium vm show ${name}` }
    }
    return {
      message: `${message}, and no host that is reached has a complete copy`,
      fix: `start a host that has one; ${fixOfLostDisk(vm)}`,
    }
  }

  async #readLease(vm: VmDefinition): Promise<void> {
    if (this.#isReading) return
    this.#isReading = true
    const known = this.#known
    // The lease of a VM that has stopped does not change until its definition does.
    const isFinal = known?.vm === vm && vm.isStopped && known.now.active === undefined
    const now = isFinal ? known.now : await this.#deps.view(vm.name).catch(() => undefined)
    this.#isReading = false
    if (now === undefined) return
    this.#known = { vm, now }
    this.#judge(vm, now)
  }

  #judge(vm: VmDefinition, { view, active, record }: VmView): void {
    const { clock, self, copies, sourcesOf } = this.#deps
    const state = this.#state
    const hasRun = !vm.isNew || view.epoch > BigInt(vm.bootEpoch)
    // The remedy depends on the lease.
    if (state === undefined && (this.#fault.isPresent || (this.#wasHosted && hasRun))) {
      this.missed(vm)
    }
    this.#wasHosted = false
    const isFilled = state !== undefined && state.kind !== 'incomplete'
    const isWhole = isFilled && (!record || holdsAll(state, { epoch: view.epoch, record }, self))
    const isOutdated = hasRun && active === undefined && !isWhole
    this.report = isOutdated || this.#fault.isPresent ? 'lacking' : 'good'
    if (!isOutdated || !vm.isStopped || vm.startsAgain) {
      this.#outdatedSince = undefined
      return
    }
    this.#outdatedSince ??= clock.now()
    // After a restore of the shared state a copy may be newer than those that the lease names.
    const mustStay =
      isFilled && (state.fencing > view.epoch || clock.now() < this.#outdatedSince + OUTDATED_MS)
    if (mustStay) return
    const isFetching = copies.fetch(vm, view.epoch, sourcesOf(vm))
    // It is no fault that a copy is gone while it is replaced.
    if (isFetching && !this.#fault.isPresent) this.#isExpected = false
  }
}
