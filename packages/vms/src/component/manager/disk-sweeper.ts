import type { VmDefinition } from '../definition.ts'
import { sweepDisks, wantedDiskNamesOf } from '../reconciler/disk-folders.ts'
import { diskFolderOf } from '../folders.ts'
import type { LocalHosts } from '../reconciler/local-hosts.ts'
import type { VmManagerDeps } from './context.ts'

const SWEEP_MS = 600_000

/** Removes the disks of VMs that this node no longer hosts. */
export class DiskSweeper {
  readonly #deps: VmManagerDeps
  /** When to look for orphaned disks next. */
  #sweepAt = 0
  #hasDisks = false

  constructor(deps: VmManagerDeps) {
    this.#deps = deps
  }

  /** True if there may be disks here that still have to be removed. */
  get hasDisks(): boolean {
    return this.#hasDisks
  }

  /** Starts a sweep if one is due. */
  reconcile(all: readonly VmDefinition[], hosts: LocalHosts): void {
    const { clock, logger, membership, paths } = this.#deps
    this.#hasDisks ||= hosts.vms.length > 0
    if (clock.now() < this.#sweepAt) return
    this.#sweepAt = clock.now() + SWEEP_MS
    const ours = all.filter(
      (one) => one.hosts.includes(membership.node) || hosts.isHosting(one.name),
    )
    const wanted = new Set(ours.flatMap(wantedDiskNamesOf))
    sweepDisks(diskFolderOf(paths.dataFolder), wanted, clock.unixMs()).then(
      (count) => void (this.#hasDisks = count > 0),
      (error: unknown) => logger.log('warn', 'old disks not removed', { error: String(error) }),
    )
  }
}
