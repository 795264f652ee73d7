import { NEEDS_FULL_NODE, NotReadyError, UsageError } from '@mycelium/component'
import type { BootImage } from '@mycelium/images'
import type { AbortOptions } from '@mycelium/interface'
import {
  findSnapshot,
  type NewSnapshot,
  type OpenSnapshot,
  type SnapshotView,
  takenSnapshots,
  withoutSnapshot,
} from '@mycelium/storage/component'
import { type VmDefinition, volumeNameOf } from '../definition.ts'
import { definitionOf } from '../store.ts'
import type { ImageRef } from '../images/image-manager.ts'
import type { DiskContent, VmDisks } from '../vms-of-node.ts'
import { createVmFrom, eraseVm } from './create-from.ts'
import { holdersOf, snapshotsByHost } from './host-snapshots.ts'
import { rollBack, type RollbackDeps } from './rollback.ts'
import { openSnapshot } from './snapshot-reader.ts'
import { changeSnapshots, checkUsable, takeSnapshot } from './take.ts'
import { templateOf, type VmTemplate } from '../template.ts'

/** The snapshots of VMs. Those of a VM on a volume are that volume's. */
export class NetworkVmDisks implements VmDisks {
  readonly #deps: RollbackDeps

  constructor(deps: RollbackDeps) {
    this.#deps = deps
  }

  async list(name: string, options: AbortOptions): Promise<SnapshotView[]> {
    const { vm, signal } = await this.#find(name, options)
    if (vm.volume) return await this.#deps.volumeSnapshots.list(volumeNameOf(vm), { signal })
    const taken = takenSnapshots(vm, this.#deps.clock.unixMs())
    const byHost = taken.length > 0 ? await snapshotsByHost(this.#deps, vm, signal) : new Map()
    return taken.map(({ id, name, time, reason, sizeBytes, details }) => {
      return { id, name, time, reason, sizeBytes, details, nodes: holdersOf(byHost, id) }
    })
  }

  async take(name: string, wish: NewSnapshot, options: AbortOptions): Promise<SnapshotView> {
    const { vm, signal } = await this.#find(name, options)
    checkUsable(vm)
    this.#checkVersions()
    if (vm.volume) return await this.#deps.volumeSnapshots.take(volumeNameOf(vm), wish, { signal })
    return await this.#view(name, await takeSnapshot(this.#deps, vm, wish, signal), signal)
  }

  async remove(name: string, snapshot: string, options: AbortOptions): Promise<void> {
    const { vm, signal } = await this.#find(name, options)
    const { id } = await this.#entry(vm, snapshot, signal)
    if (vm.volume) await this.#deps.volumeSnapshots.remove(volumeNameOf(vm), snapshot, { signal })
    else await changeSnapshots(this.#deps, vm, signal, (now) => withoutSnapshot(now, id))
  }

  async open(name: string, snapshot: string, options: AbortOptions): Promise<OpenSnapshot> {
    const { vm, signal } = await this.#find(name, options)
    const entry = await this.#entry(vm, snapshot, signal)
    if (vm.volume)
      return await this.#deps.volumeSnapshots.open(volumeNameOf(vm), snapshot, { signal })
    return await openSnapshot(this.#deps, vm, entry, signal)
  }

  async rollBack(
    name: string,
    snapshot: string,
    { details, ...options }: AbortOptions & Pick<NewSnapshot, 'details'>,
  ): Promise<SnapshotView> {
    const { vm, signal } = await this.#find(name, options)
    this.#checkVersions()
    const target = await this.#view(name, (await this.#entry(vm, snapshot, signal)).id, signal)
    const undo = await rollBack(this.#deps, vm, target, { details, signal })
    // It has happened, so even a caller that has given up must learn of it.
    return await this.#view(name, undo, this.#deps.stopped)
  }

  async templates(options: AbortOptions): Promise<VmTemplate[]> {
    const { vms } = this.#deps
    await vms.untilKnown(options)
    const all = await vms.definitions.list(options)
    return all
      .filter(({ isFilling }) => !isFilling)
      .map((vm) => templateOf(vms.userData.opened(vm)))
  }

  async createFrom(
    template: VmTemplate,
    content: DiskContent | undefined,
    options: AbortOptions,
  ): Promise<void> {
    const signal = await this.#begin(options)
    this.#checkVersions()
    await createVmFrom(this.#deps, template, content, signal)
  }

  async erase(name: string, options: AbortOptions): Promise<void> {
    await eraseVm(this.#deps, name, await this.#begin(options))
  }

  async openImage(image: ImageRef, options: AbortOptions): Promise<BootImage> {
    await this.#begin(options)
    return await this.#deps.vms.ensureImage(image)
  }

  addImage(
    digest: string,
    write: (folder: string) => Promise<BootImage>,
    options: AbortOptions,
  ): Promise<void> {
    return this.#deps.vms.images.add(digest, write, options.signal ?? this.#deps.stopped)
  }

  /** Looks a snapshot up, with errors that name the VM and not its volume. */
  async #entry(vm: VmDefinition, snapshot: string, signal: AbortSignal) {
    const disk = vm.volume ? { name: vm.name, snapshots: await this.list(vm.name, { signal }) } : vm
    return findSnapshot(disk, snapshot, this.#deps.clock.unixMs())
  }

  async #view(name: string, id: string, signal: AbortSignal): Promise<SnapshotView> {
    const view = (await this.list(name, { signal })).find((one) => one.id === id)
    if (view) return view
    throw new NotReadyError(`the snapshot of ${name} has just been removed`)
  }

  async #find(
    name: string,
    options: AbortOptions,
  ): Promise<{ vm: VmDefinition; signal: AbortSignal }> {
    const signal = await this.#begin(options)
    const vm = await definitionOf(this.#deps.vms, name)
    if (vm.disk ?? vm.volume) return { vm, signal }
    throw new UsageError(`${name} has no disk, and a snapshot does not include memory`)
  }

  async #begin({ signal }: AbortOptions): Promise<AbortSignal> {
    const { vms, self, isAuthority, stopped } = this.#deps
    if (!isAuthority(self))
      throw new NotReadyError('only full nodes manage snapshots', { fix: NEEDS_FULL_NODE })
    const end = AbortSignal.any([stopped, ...(signal ? [signal] : [])])
    await vms.untilKnown({ signal: end })
    return end
  }

  #checkVersions(): void {
    if (this.#deps.vms.placement.isReadByAll(7)) return
    throw new NotReadyError('some nodes are too old for snapshots and clones', {
      fix: 'update mycelium on all machines that host VMs or are gateways',
    })
  }
}
