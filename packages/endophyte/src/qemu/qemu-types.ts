/** The arguments, events and results of the QEMU process driver in `qemu.ts`. */
import type { Duplex } from 'node:stream'
import type { QemuMachine, QemuRole } from '../core/qemu/qemu-machine.ts'
import type { QmpGuestCause } from './qmp-commands.ts'
import type { QemuExit, QemuSpawner, QemuUser } from './spawner.ts'

export interface QemuDeps {
  readonly spawner: QemuSpawner
  /**
   * Returns the connection on which a preloaded shim pauses and resumes the guest, once QEMU has
   * started.
   * @default none: QMP does that
   */
  readonly pauseSocket?: () => Duplex | undefined
}

export interface QemuInit {
  /** The program, from `probeQemu`. */
  readonly binary: string
  readonly machine: QemuMachine
  readonly role: QemuRole
  /** The guest's RAM, a memory file of exactly `machine.memoryBytes`. The caller owns it. */
  readonly memoryFd: number
  readonly kernelPath: string
  readonly initrdPath: string
  /**
   * Serves NBD for a machine with a disk, from QEMU's start on. QEMU is killed if the connection
   * ends.
   */
  readonly serveDisk?: (socket: Duplex) => void
  /** A descriptor that refers to the socket for `machine.diskExport`. The caller owns it. */
  readonly diskSocketFd?: number
  /**
   * An unprivileged user for QEMU, which requires root. The permissions of the kernel, initrd and
   * memory file must let that user read them. Those of their directories do not matter.
   *
   * @default the user of this process
   */
  readonly user?: QemuUser
}

export interface QemuEvents {
  /** A line of the guest's serial console. */
  console: { readonly line: string }
  /** The guest was paused externally, so this driver must not resume it. */
  paused: object
  /** The guest was resumed externally. A capture in progress is then inconsistent. */
  resumed: object
  /**
   * The guest shut down, or the machine was ended externally. In the first case QEMU stays alive
   * and paused, so that the shutdown can be recorded before a standby sees QEMU die and takes over.
   */
  shutdown: QmpGuestCause
  /** The machine was reset and keeps running. One restart may emit this several times. */
  reset: QmpGuestCause
  /** The guest's network card sent these whole, length-prefixed frames. */
  frames: { readonly frames: Uint8Array }
  /** The guest's network card no longer works. */
  unplugged: { readonly error: Error }
  /** QEMU has exited, for whatever reason. This is emitted once. */
  exited: QemuExit
}

/** The two stages of pausing a guest and saving its state. */
export interface SavedState {
  /** Resolves when the guest is paused. RAM may then be captured while the state is saved. */
  readonly stopped: Promise<void>
  /**
   * Resolves with a copy of the device state for `joinStream`, after all frames sent before the
   * pause have been emitted. Devices may write to RAM while they are saved, so the final scan for
   * dirty pages must come after this.
   */
  readonly state: Promise<Uint8Array>
}
