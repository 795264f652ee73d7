import type { Finding } from '@mycelium/component'
import type { MonotonicMs } from '@mycelium/interface'
import type { VmDefinition } from '../definition.ts'
import { diskOf } from '../disks/disk-folders.ts'
import type { HostState } from '../../host-protocol/host-wire.ts'
import { DiskCheck, type DiskCheckDeps } from './disk-check.ts'
import { DiskCopies, type DiskCopiesDeps } from '../disks/disk-copies.ts'
import type { FileReport } from '../offer/file-reports.ts'
import { ImageCheck, type ImageCheckDeps } from './image-check.ts'
import { QemuCheck } from './qemu-check.ts'
import { StallCheck, type StallCheckDeps } from './stall-check.ts'

/** The interval between checks of a VM's files. Each reads one small file and checks a few more. */
export const CHECK_MS = 2_000

/** Returns when the next checks are due. All VMs share these times, so one pass serves them all. */
export const nextCheckAt = (now: MonotonicMs): MonotonicMs => now - (now % CHECK_MS) + CHECK_MS

export interface VmHealthDeps
  extends Omit<DiskCheckDeps, 'copies'>, DiskCopiesDeps, ImageCheckDeps, StallCheckDeps {
  /** Returns true if the VM's definition was last changed before this daemon started. */
  readonly isOlderThanDaemon: (vm: VmDefinition) => boolean
}

interface Checks {
  vm: VmDefinition
  readonly disk: DiskCheck | undefined
  readonly image: ImageCheck
  readonly qemu: QemuCheck
  readonly stalls: StallCheck
  checkAt: MonotonicMs
  isChecking: boolean
}

/** Checks the disks, images and QEMUs of the VMs that this node hosts, running or stopped. */
export class VmHealth {
  /** Repairs the disks of stopped VMs. The owner of this object starts and stops it. */
  readonly copies: DiskCopies
  readonly #deps: VmHealthDeps
  /** The checks, by VM id. */
  readonly #checks = new Map<string, Checks>()

  constructor(deps: VmHealthDeps) {
    this.#deps = deps
    this.copies = new DiskCopies(deps)
  }

  get faults(): readonly Finding[] {
    return [...this.#checks.values()].flatMap(({ disk, image, qemu, stalls }) =>
      [disk, image, qemu, stalls].flatMap((check) => check?.faults ?? []),
    )
  }

  /** The reports for other nodes, by VM id. */
  get reports(): ReadonlyMap<string, FileReport> {
    return new Map(
      [...this.#checks].map(([id, { vm, disk, image }]) => [
        id,
        {
          disk: disk?.report ?? 'unchecked',
          olderCopyAt: disk?.olderCopyAt,
          lacksImage: image.isLacking,
          copies: this.#deps.hostState(vm.name)?.copies,
        },
      ]),
    )
  }

  /** Begins the checks that are due. Call it at each change, and at {@link nextCheckAt}. */
  reconcile(hosted: readonly VmDefinition[]): void {
    const { clock, hostState } = this.#deps
    this.copies.follow(hosted)
    for (const { vm: known } of this.#checks.values()) {
      const isSame = (vm: VmDefinition): boolean =>
        vm.id === known.id && vm.folderId === known.folderId && vm.disk?.bytes === known.disk?.bytes
      if (!hosted.some(isSame)) this.#checks.delete(known.id)
    }
    for (const vm of hosted) {
      const checks = this.#checks.get(vm.id) ?? this.#add(vm)
      checks.qemu.follow(hostState(vm.name))
      checks.stalls.follow(vm, hostState(vm.name))
      if (checks.isChecking || (checks.vm === vm && clock.now() < checks.checkAt)) continue
      Object.assign(checks, { vm, isChecking: true, checkAt: nextCheckAt(clock.now()) })
      void Promise.all([checks.disk?.check(vm), checks.image.check(vm)]).finally(() => {
        checks.isChecking = false
      })
    }
  }

  /**
   * Records a host's new state at once, since the process may exit with a fault before the next
   * poll.
   */
  hostChanged(name: string, state: HostState): void {
    for (const { vm, disk, qemu, stalls } of this.#checks.values()) {
      if (vm.name !== name) continue
      qemu.follow(state)
      stalls.follow(vm, state)
      if (state.isDiskMissing) disk?.missed(vm)
    }
  }

  /** See {@link DiskCheck.canBoot}. */
  canBoot(vm: VmDefinition): boolean {
    return this.#checks.get(vm.id)?.disk?.canBoot(vm) === true
  }

  #add(vm: VmDefinition): Checks {
    const deps = this.#deps
    const wasHosted = deps.isOlderThanDaemon(vm)
    const disk = diskOf(vm, deps.diskFolder)
    const checks = {
      vm,
      disk: disk && new DiskCheck({ ...deps, copies: this.copies }, disk, wasHosted),
      image: new ImageCheck(deps, wasHosted ? vm.image : undefined),
      qemu: new QemuCheck(deps.clock, vm.name),
      stalls: new StallCheck(deps),
      checkAt: -Infinity,
      isChecking: false,
    }
    this.#checks.set(vm.id, checks)
    return checks
  }
}
