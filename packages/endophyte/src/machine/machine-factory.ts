import type { Region } from '@mycelium/ram'
import type { QemuRole } from '../core/qemu/qemu-machine.ts'
import { pinnedGuard } from './guard.ts'
import { createGuardedMachine, createUnreplicatedMachine } from './guarded-machine.ts'
import type { ExportedDisk, GuardedMachineInit } from './machine-init.ts'
import type { Machine, UnreplicatedMachine } from './machine.ts'
import { PinnedFile } from '../pinned-file.ts'
import { pinnedShim } from './shim.ts'

/**
 * Creates the successive machines of one VM on this host. It keeps the guest's files open until it
 * is disposed, so that all machines get the same files.
 */
export class MachineFactory implements Disposable {
  readonly #init: GuardedMachineInit
  readonly #files = new Map<string, PinnedFile>()

  constructor(init: GuardedMachineInit) {
    this.#init = init
  }

  get firmware(): GuardedMachineInit['firmware'] {
    return this.#init.firmware
  }

  /**
   * Like {@link createGuardedMachine}.
   * @throws the system's error if a file cannot be read
   */
  create(role: QemuRole, region?: Region): Machine {
    return createGuardedMachine(this.pinFiles(), role, region)
  }

  /** Creates an unreplicated machine that boots from `disk`. Throws like `create`. */
  createUnreplicated(disk: ExportedDisk, pauseLeadMs: number): UnreplicatedMachine {
    return createUnreplicatedMachine(this.pinFiles(), disk, pauseLeadMs)
  }

  /**
   * Opens the guest's files, and returns the description with stable paths. It also opens the guard
   * and the shim, since a standby may first need them after an update. Throws like `create`.
   */
  pinFiles(): GuardedMachineInit {
    for (const pin of [pinnedGuard, pinnedShim]) {
      try {
        pin()
      } catch {
        // The start of QEMU tries again, and reports what is missing.
      }
    }
    const { guest, localDisks = [] } = this.#init
    const keep = (path: string): string => {
      const file = this.#files.getOrInsertComputed(path, () => new PinnedFile(path))
      return file.path
    }
    return {
      ...this.#init,
      guest: { kernelPath: keep(guest.kernelPath), initrdPath: keep(guest.initrdPath) },
      localDisks: localDisks.map((disk) =>
        'path' in disk ? { ...disk, path: keep(disk.path) } : disk,
      ),
    }
  }

  [Symbol.dispose](): void {
    for (const file of this.#files.values()) file[Symbol.dispose]()
    this.#files.clear()
  }
}
