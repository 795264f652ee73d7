import { codeOf, ConflictError, NotReadyError } from '@mycelium/component'
import { writeDiskContent } from '@mycelium/endophyte'
import type { BootImage } from '@mycelium/images'
import type { AbortOptions } from '@mycelium/interface'
import { signalOnly } from '@mycelium/interface/arguments'
import { ignoring } from '@mycelium/interface/errors'
import { retry } from '@mycelium/interface/system'
import type { FillDisk, Volumes, VolumeView } from '@mycelium/storage/component'
import { diskBytesOf } from '../../core/disks/disk-growth.ts'
import { type VmDefinition, volumeNameOf } from '../definition.ts'
import { diskContentOf } from '../images/boot-files.ts'
import type { VmStore } from '../store.ts'

/**
 * The retries of a removal, since the daemon of a guest that has just stopped may still have the
 * volume open.
 */
const CLOSING = { pauseMs: 250, triesMax: 20 } as const

type Stage = NonNullable<VmDefinition['volume']>['stage']

export interface VmVolumesDeps {
  readonly volumes: Volumes
  /** Grows a volume, like the command `volume.resize`. */
  readonly resize: (name: string, sizeBytes: number, options: AbortOptions) => Promise<unknown>
  readonly definitions: () => Pick<VmStore, 'find' | 'change' | 'delete'>
  /** Returns the local path of the image's disk. */
  readonly imageOf: (vm: VmDefinition) => Promise<BootImage>
}

/**
 * Manages the volumes of VMs whose disk survives. For other VMs its methods do nothing. A
 * definition is created before its volume and deleted after it, so anything that a crash leaves
 * behind belongs to a listed VM.
 */
export class VmVolumes {
  readonly #deps: VmVolumesDeps

  constructor(deps: VmVolumesDeps) {
    this.#deps = deps
  }

  /** Like {@link prepare}, but deletes the VM on failure, unless its guest may have run. */
  async prepareNew(vm: VmDefinition, options: AbortOptions): Promise<void> {
    try {
      await this.prepare(vm, options)
    } catch (error) {
      // If this fails too, the VM stays listed and its status says what to do.
      await this.#discard(vm).catch(() => {})
      throw error
    }
  }

  /**
   * Deletes a half-created VM, unless another node has meanwhile finished it or reused its name.
   */
  async #discard(vm: VmDefinition): Promise<void> {
    const definitions = this.#deps.definitions()
    const { id, volume } = await definitions.change(vm.name, (now) =>
      now.id === vm.id && now.volume?.stage === 'planned'
        ? { ...now, volume: { ...now.volume, stage: 'removed' } }
        : undefined,
    )
    if (id !== vm.id || volume?.stage !== 'removed') return
    await this.#erase(vm, {})
    await definitions.delete(vm.name, (now) => checkStopped(now, vm))
  }

  /**
   * Creates the volume and writes the image to it, skipping what is already done. The VM may then
   * boot.
   */
  async prepare(vm: VmDefinition, given: AbortOptions): Promise<void> {
    if (vm.volume?.stage !== 'planned') return
    const options = signalOnly(given)
    const content = vm.hasSystemDisk ? {} : diskContentOf(vm, await this.#deps.imageOf(vm))
    await this.fill(vm, (disk) => writeDiskContent(content, disk, options), options)
  }

  /** Like {@link prepare}, with other content than the image. */
  async fill(vm: VmDefinition, write: FillDisk, options: AbortOptions): Promise<void> {
    const { volumes } = this.#deps
    const name = volumeNameOf(vm)
    const found = await this.show(vm, options)
    if (found?.state === 'incomplete') await volumes.remove(name, options)
    if (found === undefined || found.state === 'incomplete') await this.#create(vm, options)
    try {
      await this.protect(vm, options)
      await this.#write(vm, write, options)
    } catch (error) {
      // A deletion that came before the volume existed found nothing to remove, and no other node
      // may remove it.
      if ((await this.#stageOf(vm, {})) === 'removed') await this.#erase(vm, {})
      throw error
    }
  }

  async #create(vm: VmDefinition, options: AbortOptions): Promise<void> {
    const volume = { name: volumeNameOf(vm), sizeBytes: diskBytesOf(vm), copies: vm.hosts.length }
    const owned = { encrypt: vm.volume?.isEncrypted ?? false, belongsTo: `VM ${vm.name}` }
    await this.#deps.volumes.create({ ...volume, ...owned, ...placementOf(vm) }, options)
  }

  /** Creates the blank volume that a conversion fills. */
  async createUnused(vm: VmDefinition, options: AbortOptions): Promise<void> {
    await this.#create({ ...vm, volumeId: vm.unusedVolumeId }, options)
  }

  /** Rejects unless that volume has as many complete replicas as the VM has hosts. */
  async checkUnused(vm: VmDefinition, options: AbortOptions): Promise<void> {
    const name = volumeNameOf({ ...vm, volumeId: vm.unusedVolumeId })
    const { engine, copies, message } = await this.#deps.volumes.show(name, options)
    if (engine === 'ceph') return // Ceph has replicated each write before it confirmed it.
    if (copies.filter(({ state }) => state === 'in-sync').length >= vm.hosts.length) return
    throw new NotReadyError(`a replica of the new volume is incomplete: ${message}`)
  }

  /** Removes the volume that a conversion has given up or replaced, if there is one. */
  async removeUnused(vm: VmDefinition, options: AbortOptions): Promise<void> {
    if (vm.unusedVolumeId) await this.#erase({ ...vm, volumeId: vm.unusedVolumeId }, options)
  }

  async #stageOf({ name, id }: VmDefinition, options: AbortOptions): Promise<Stage | undefined> {
    const now = await this.#deps.definitions().find(name, options)
    return now?.id === id ? now.volume?.stage : 'removed'
  }

  async #write(vm: VmDefinition, write: FillDisk, options: AbortOptions): Promise<void> {
    await using disk = await this.#deps.volumes.attach(volumeNameOf(vm), options)
    // Check again under the lease: another node may have finished, and the guest may have written
    // since.
    const stage = await this.#stageOf(vm, options)
    if (stage === 'removed') throw new ConflictError(`${vm.name} was deleted meanwhile`)
    if (stage !== 'planned') return
    await write(disk.volume)
    await disk.volume.flush(options)
    await this.#reach(vm, 'written', options)
  }

  /**
   * Sets the volume's replica count to the number of standbys plus one. Replicas are added as
   * machines become available.
   */
  async protect(vm: VmDefinition, options: AbortOptions): Promise<void> {
    if (vm.volume === undefined) return
    const copies = vm.backups + 1
    await this.#deps.volumes.change(volumeNameOf(vm), { copies }, options).catch(ifMissing)
  }

  /** Grows the volume on all replicas, unless it is large enough. Its guest may be running. */
  async grow(vm: VmDefinition, sizeBytes: number, options: AbortOptions): Promise<void> {
    const found = await this.show(vm, options)
    if (found === undefined || found.sizeBytes >= sizeBytes) return
    await this.#deps.resize(volumeNameOf(vm), sizeBytes, options)
  }

  /** Allows the VM's hosts to open the volume, and places new replicas on them. */
  async follow(vm: VmDefinition, options: AbortOptions = {}): Promise<void> {
    if (vm.volume?.stage !== 'written') return
    await this.#deps.volumes.change(volumeNameOf(vm), placementOf(vm), options)
  }

  /** Returns the volume's status, or undefined if there is no volume. */
  async show(vm: VmDefinition, options: AbortOptions = {}): Promise<VolumeView | undefined> {
    return vm.volume && (await this.#deps.volumes.show(volumeNameOf(vm), options).catch(ifMissing))
  }

  /** Removes the volume of a stopped VM, which can then never boot again. */
  async remove(vm: VmDefinition, options: AbortOptions): Promise<void> {
    if (vm.volume === undefined) return
    await this.#reach(vm, 'removed', options)
    await this.#erase(vm, options)
  }

  async #erase(vm: VmDefinition, options: AbortOptions): Promise<void> {
    const isTransient = (error: unknown): boolean => codeOf(error) === 'ERR_NODE_CONFLICT'
    await retry({ isTransient, ...CLOSING, signal: options.signal }, () =>
      this.#deps.volumes.remove(volumeNameOf(vm), options).catch(ifMissing),
    )
  }

  async #reach({ name, id }: VmDefinition, stage: Stage, options: AbortOptions): Promise<void> {
    const change = (now: VmDefinition): VmDefinition | undefined => {
      checkStopped(now, { id })
      if (now.volume === undefined || now.volume.stage === 'removed') return undefined
      return { ...now, volume: { ...now.volume, stage } }
    }
    await this.#deps.definitions().change(name, change, options)
  }
}

/** @throws {ConflictError} the VM is running, or is another VM with the same name */
export function checkStopped(
  { name, id, isStopped }: VmDefinition,
  meant: Pick<VmDefinition, 'id'>,
): void {
  if (id !== meant.id) throw new ConflictError(`${name} has just been replaced by another VM`)
  if (!isStopped) throw new ConflictError(`${name} runs: first mycelium vm stop ${name}`)
}

function placementOf({ hosts, rules = {} }: VmDefinition) {
  return { on: [...hosts], allow: [...hosts], rules }
}

const ifMissing = ignoring('ERR_STORAGE_NOT_FOUND')
