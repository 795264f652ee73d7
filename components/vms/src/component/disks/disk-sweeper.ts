import { join } from 'node:path'
import type { Finding } from '@mycelium/component'
import { readDiskState, setAsideIfAhead } from '@mycelium/endophyte'
import type { VmDefinition } from '../definition.ts'
import { FINDINGS } from '../findings.ts'
import { findSetAside } from './copy-folders.ts'
import {
  diskNameOf,
  diskOf,
  isSetAside,
  setAside,
  sweepDisks,
  vmNameOf,
  wantedDiskNamesOf,
} from './disk-folders.ts'
import { diskFolderOf } from '../folders.ts'
import type { VmManagerDeps } from '../context.ts'

const SWEEP_MS = 600_000

interface HostProcesses {
  readonly byVm: ReadonlyMap<string, unknown>
  isHosting(vm: string): boolean
}

/** Removes the disks of VMs that this node no longer hosts, and keeps those that were set aside. */
export class DiskSweeper {
  readonly #deps: VmManagerDeps
  /** When to look for orphaned disks next. */
  #sweepAt = 0
  #isSweeping = false
  #hasDisks = false
  /** The ids of the directories that the definitions had given up at the last sweep. */
  #givenUp = ''
  /** The names of the directories here that are set aside. */
  #setAside: readonly string[] = []

  constructor(deps: VmManagerDeps) {
    this.#deps = deps
  }

  /** True if there may be disks here that still have to be removed. */
  get hasDisks(): boolean {
    return this.#hasDisks
  }

  /** A finding for each copy that is set aside here. */
  get faults(): readonly Finding[] {
    const { membership, paths } = this.#deps
    return this.#setAside.map((name) => {
      const folder = join(diskFolderOf(paths.dataFolder), name)
      return FINDINGS['vm-copy-set-aside']({ vm: vmNameOf(name), folder, node: membership.node })
    })
  }

  /** Makes the next {@link reconcile} sweep. */
  sweepSoon(): void {
    this.#sweepAt = 0
  }

  /** Starts a sweep if one is due. */
  reconcile(all: readonly VmDefinition[], hosts: HostProcesses): void {
    const { clock, logger, membership } = this.#deps
    this.#hasDisks ||= hosts.byVm.size > 0
    const givenUp = all.flatMap((vm) => vm.setAsideFolderIds ?? []).join()
    if (this.#isSweeping || (clock.now() < this.#sweepAt && givenUp === this.#givenUp)) return
    this.#sweepAt = clock.now() + SWEEP_MS
    this.#givenUp = givenUp
    this.#isSweeping = true
    const ours = all.filter(
      (one) => one.hosts.includes(membership.node) || hosts.isHosting(one.name),
    )
    this.#sweep(all, new Set(ours.flatMap(wantedDiskNamesOf)))
      .catch((error: unknown) =>
        logger.log('warn', 'old disks not removed', { error: String(error) }),
      )
      .finally(() => (this.#isSweeping = false))
  }

  async #sweep(all: readonly VmDefinition[], wanted: ReadonlySet<string>): Promise<void> {
    const { clock, logger, paths, primary } = this.#deps
    const diskFolder = diskFolderOf(paths.dataFolder)
    // A restored state may have forgotten that this node was a host.
    for (const vm of all.filter((one) => !wanted.has(diskNameOf(one)))) {
      const disk = diskOf(vm, diskFolder)
      if (!disk || !(await readDiskState(disk).catch(() => undefined))) continue
      await setAsideIfAhead(disk, (await primary.leases.read(vm.name)).epoch)
    }
    this.#setAside = await findSetAside(diskFolder, all)
    for (const folder of this.#setAside.map((name) => join(diskFolder, name))) {
      if (await isSetAside(folder)) continue
      // The definition keeps the copy until the marker has been written.
      await setAside(folder).catch((error: unknown) =>
        logger.log('warn', 'a copy is not marked as set aside', { folder, error: String(error) }),
      )
    }
    this.#hasDisks = (await sweepDisks(diskFolder, wanted, clock.unixMs(), this.#setAside)) > 0
  }
}
