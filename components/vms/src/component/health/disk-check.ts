import { stat } from 'node:fs/promises'
import type { Finding } from '@mycelium/component'
import {
  asideFolderOf,
  type DiskInit,
  type DiskState,
  holdsAll,
  readDiskState,
  readDiskTime,
} from '@mycelium/endophyte'
import type { Clock, MonotonicMs, NodeId, UnixMs } from '@mycelium/interface'
import type { VmDefinition } from '../definition.ts'
import { FINDINGS } from '../findings.ts'
import type { HostState } from '../../host-protocol/host-wire.ts'
import type { VmView } from '../leases/vm-view.ts'
import { fixOfLostDisk } from '../disks/describe-files.ts'
import type { DiskCopies } from '../disks/disk-copies.ts'
import type { FileReport } from '../offer/file-reports.ts'
import { RecentFault } from './recent-fault.ts'

/**
 * How long an outdated copy of a stopped VM's disk is kept before it is replaced in full. A VM that
 * is started before then sends only the differences.
 */
export const OUTDATED_MS = 60_000

export interface DiskCheckDeps {
  readonly clock: Clock
  readonly self: NodeId
  readonly copies: Pick<DiskCopies, 'fetch' | 'isOpen'>
  /** Reads the VM's lease, and rejects if that fails. */
  readonly view: (name: string) => Promise<VmView>
  /** Returns the state of the VM's host process on this node, if there is one. */
  readonly hostState: (name: string) => HostState | undefined
  /** Returns the VM's other reachable hosts that report a good copy of its disk. */
  readonly sourcesOf: (vm: VmDefinition) => readonly NodeId[]
  /** Called when the copy turns out to have been set aside. */
  readonly onSetAside: () => void
}

/** Checks this node's copy of one VM's disk, and fetches it again while the VM is stopped. */
export class DiskCheck {
  readonly #deps: DiskCheckDeps
  readonly #disk: DiskInit
  readonly #fault: RecentFault
  /** The disk's state, or undefined if its files are missing or unreadable. */
  #state: DiskState | undefined
  /** When the files were last written. It is read only while they are outdated. */
  #writtenAt: UnixMs | undefined
  /** True once a whole copy has been seen here, so that its absence is a fault. */
  #isExpected = false
  /** Acts like {@link #isExpected} if the first read of the lease shows that the VM has run. */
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

  get faults(): readonly Finding[] {
    return this.#fault.shown
  }

  /** See {@link FileReport.olderCopyAt}. */
  get olderCopyAt(): UnixMs | undefined {
    return this.report === 'lacking' ? this.#writtenAt : undefined
  }

  /** Returns true if no node runs the VM with this definition and it could boot on this node. */
  canBoot(vm: VmDefinition): boolean {
    return this.#known?.vm === vm && this.#known.now.active === undefined && this.report === 'good'
  }

  /** Resolves when the files are checked. The lease may take longer, and is not waited for. */
  async check(vm: VmDefinition): Promise<void> {
    const state = await readDiskState(this.#disk).catch(() => undefined)
    if (await this.#wasSetAside(state)) {
      this.#isExpected = this.#wasHosted = false
      this.#deps.onSetAside()
    }
    this.#state = state
    const isOlder = this.report === 'lacking' && this.#state && this.#state.kind !== 'incomplete'
    this.#writtenAt = isOlder ? await readDiskTime(this.#disk).catch(() => undefined) : undefined
    const isFilled = state !== undefined && state.kind !== 'incomplete'
    this.#isExpected ||= isFilled && !this.#deps.copies.isOpen(vm)
    if (this.#state === undefined && this.#isExpected) this.missed(vm)
    else if (this.#deps.hostState(vm.name)?.isDiskMissing) this.missed(vm)
    else if (isFilled) {
      this.#fault.repaired(FINDINGS['disk-repaired']({ vm: vm.name, folder: this.#disk.folder }))
    }
    void this.#readLease(vm)
  }

  /** Returns true if the copy that the last check found has been set aside since. */
  async #wasSetAside(now: DiskState | undefined): Promise<boolean> {
    const before = this.#state
    if (before === undefined || before.kind === 'incomplete') return false
    if (now && now.kind !== 'incomplete' && now.fencing === before.fencing) return false
    const aside = asideFolderOf(this.#disk.folder, before.fencing)
    return (await stat(aside).catch(() => undefined)) !== undefined
  }

  /** Reports the files as missing. It is also called when only the host process has noticed. */
  missed(vm: VmDefinition): void {
    this.#isExpected = true
    this.report = 'lacking'
    this.#fault.report(this.#describe(vm))
  }

  #describe(vm: VmDefinition): Finding {
    const { name, hosts } = vm
    const values = { vm: name, folder: this.#disk.folder }
    if (this.#deps.hostState(name)?.role === 'active') {
      const wait = 'it moves to a standby as soon as one has its disk'
      const add = `give it a standby (mycelium vm protect ${name} --standbys 1), or save its data`
      return FINDINGS['disk-still-open']({ ...values, rescue: hosts.length > 1 ? wait : add })
    }
    if (this.#known?.now.active !== undefined || this.#deps.sourcesOf(vm).length > 0)
      return FINDINGS['vm-disk-missing'](values)
    return FINDINGS['disk-lost']({ ...values, otherwise: fixOfLostDisk(vm) })
  }

  async #readLease(vm: VmDefinition): Promise<void> {
    if (this.#isReading) return
    this.#isReading = true
    const known = this.#known
    // The lease of a VM that has stopped does not change until its definition does. One that
    // lasts may still be written off.
    const isFree = known?.now.active === undefined && known?.now.record?.isLasting !== true
    // A host process that loses the lease says so.
    const { self, hostState } = this.#deps
    const runsHere = known?.now.active === self && hostState(vm.name)?.role === 'active'
    const isFinal = known?.vm === vm && (vm.isStopped ? isFree : runsHere)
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
    // A standby that is not in sync may never have had the disk, and gets it anyway.
    const isFilledAnew =
      !vm.isStopped &&
      vm.hosts.length > 1 &&
      active !== self &&
      record?.inSync.includes(self) === false
    const wasHere = this.#wasHosted && hasRun && !isFilledAnew
    // The remedy depends on the lease.
    if (state === undefined && (this.#fault.isPresent || wasHere)) this.missed(vm)
    this.#wasHosted = false
    const isFilled = state !== undefined && state.kind !== 'incomplete'
    const isWhole = isFilled && (!record || holdsAll(state, { epoch: view.epoch, record }, self))
    const isOutdated = hasRun && active === undefined && !isWhole
    this.report = isOutdated || this.#fault.isPresent ? 'lacking' : 'good'
    if (!isOutdated || !vm.isStopped || vm.startsAgain || vm.rollback || vm.isFilling) {
      this.#outdatedSince = undefined
      return
    }
    this.#outdatedSince ??= clock.now()
    // After a restore of the shared state a copy may be newer than those that the lease names.
    const mustStay =
      isFilled && (state.fencing > view.epoch || clock.now() < this.#outdatedSince + OUTDATED_MS)
    if (mustStay) return
    const isFetching = copies.fetch(vm, view.epoch, sourcesOf(vm))
    // A copy that is absent while it is being replaced is not a fault.
    if (isFetching && !this.#fault.isPresent) this.#isExpected = false
  }
}
