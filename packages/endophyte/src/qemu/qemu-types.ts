/** The types of the QEMU process driver in `qemu.ts`. */
import type { Duplex } from 'node:stream'
import type { AbortOptions, TypedEvents } from '@mycelium/interface'
import type { QemuMachine, QemuRole } from '../core/qemu/qemu-command.ts'
import type { QmpClient } from './qmp-client.ts'
import type { QmpGuestCause } from './qmp-commands.ts'
import type { WhenCommitted } from './screen.ts'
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
  panicked: { readonly action: string }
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

/**
 * One QEMU process. Methods reject with `ERR_ENDOPHYTE_CLOSED` before `start` and after `stop`,
 * with `ERR_ENDOPHYTE_QMP_LOST` if QEMU ends meanwhile, and with `ERR_ENDOPHYTE_QMP` if it refuses.
 * At most one of `stopAndSaveState`, `cont`, `saveHead` and `load` may be under way at a time.
 */
export interface Qemu extends TypedEvents<QemuEvents>, AsyncDisposable {
  /** @throws {QemuClosedError} `ERR_ENDOPHYTE_CLOSED`: not started, or stopped */
  readonly pid: number
  /** The QMP client for other commands. A `stop` or `cont` sent through it counts as external. */
  readonly qmp: QmpClient
  /** Thread ids of the vCPUs: for throttling, and to see whether the guest runs. */
  readonly vcpuThreads: readonly number[]
  /** True if the guest was paused externally, or has shut down. */
  readonly pausedByOther: boolean
  /** Settles when QEMU is gone. Never rejects; never settles if it was never started. */
  readonly exited: Promise<QemuExit>
  /**
   * Starts the process, with the guest paused or waiting for a state. Call it once.
   *
   * Rejects with `ERR_ENDOPHYTE_QEMU_START`, or with the system's error if a file cannot be opened.
   */
  start(options?: AbortOptions): Promise<void>
  /**
   * Pauses the guest if it runs, and saves its device state, in one write to QEMU.
   *
   * Both promises reject with `ERR_ENDOPHYTE_PAUSED` if it was paused externally or has shut down.
   */
  stopAndSaveState(): SavedState
  /**
   * Resumes the guest.
   *
   * Rejects with `ERR_ENDOPHYTE_PAUSED` if it was paused externally or has shut down.
   */
  cont(): Promise<void>
  /**
   * Saves the head for `joinStream`: the configuration, and memory outside guest RAM. This pauses a
   * running guest for about a millisecond, and makes QEMU check that the machine can migrate.
   * Repeat it after a hot-plug.
   *
   * Rejects with `ERR_ENDOPHYTE_MACHINE_STATE` or `ERR_ENDOPHYTE_STREAM`.
   */
  saveHead(options?: AbortOptions): Promise<Uint8Array>
  /**
   * Loads a stream from `joinStream`, once, in the roles `wait` and `try`. Guest RAM must already
   * be complete. The guest is paused afterwards.
   *
   * Rejects with `ERR_ENDOPHYTE_MACHINE_STATE` if the stream does not fit. QEMU is then unusable.
   */
  load(stream: Uint8Array): Promise<void>
  /** Calls `load` and then `cont`. */
  loadAndContinue(stream: Uint8Array): Promise<void>
  /**
   * Delivers whole, length-prefixed frames to the guest's network card, or drops them if the queue
   * is full. The caller must not change the array afterwards.
   */
  deliver(frames: Uint8Array): void
  /**
   * Connects to the VNC server of a machine with firmware, which needs no password. Input waits
   * while this driver has paused the guest. Rejects with a `RangeError` at the ninth connection.
   *
   * @param whenCommitted - holds the server's output. By default it passes at once.
   */
  openScreen(whenCommitted?: WhenCommitted): Promise<Duplex>
  /** Types on the guest's console. Returns false if the guest is not reading, so stop typing. */
  type(text: string): boolean
  /** Kills QEMU at once, since it holds no lasting data. Resolves when it is gone. Idempotent. */
  stop(): Promise<void>
}
