import type { Duplex } from 'node:stream'
import type { AbortOptions, TypedEvents } from '@mycelium/interface'
import type { QemuMachine, QemuRole } from '../core/qemu-command.ts'
import type { QmpClient } from '../qmp/client.ts'
import type { QmpGuestCause } from '../qmp/commands.ts'
import type { QemuExit, QemuSpawner, QemuUser } from './spawner.ts'

export interface QemuDeps {
  readonly spawner: QemuSpawner
}

export interface QemuInit {
  /** The program, from `probeQemu`. */
  readonly binary: string
  readonly machine: QemuMachine
  readonly role: QemuRole
  /** Guest RAM: a memory file of exactly `machine.memoryBytes`. Stays the caller's. */
  readonly memoryFd: number
  readonly kernelPath: string
  readonly initrdPath: string
  /** Answers the NBD client of a machine with a disk, from the start of QEMU on. QEMU is killed if
   * the connection ends. */
  readonly serveDisk?: (socket: Duplex) => void
  /** Names the socket for `machine.diskExport`. Stays the caller's. */
  readonly diskSocketFd?: number
  /**
   * An unprivileged user for QEMU; needs root. It must be able to read kernel, initrd and the
   * memory file by their own permissions; folders above them do not matter.
   *
   * @default the user of this process
   */
  readonly user?: QemuUser
}

export interface QemuEvents {
  /** A line of the guest's serial console. */
  console: { readonly line: string }
  /** Somebody else paused the guest: what they paused is not ours to continue. */
  paused: object
  /** Somebody else continued the guest. If we had paused it, what is being captured is torn. */
  resumed: object
  /** The guest shut down, or somebody else ended the machine. If the guest did, QEMU lives on,
   * paused, so that the end can be recorded before a backup sees QEMU die and takes over. */
  shutdown: QmpGuestCause
  /** The guest, or somebody else, reset the machine; it runs on. One restart may cause several. */
  reset: QmpGuestCause
  panicked: { readonly action: string }
  /** The guest's network card has sent these frames: whole ones, each behind its length. */
  frames: { readonly frames: Uint8Array }
  /** The guest's network card is of no use any more. */
  unplugged: { readonly error: Error }
  /** Once, when QEMU is gone, whatever the reason. */
  exited: QemuExit
}

/** What a pause gives: two moments of one pipeline. */
export interface SavedState {
  /** The guest stands still: RAM may be captured, beside the saving. */
  readonly stopped: Promise<void>
  /** The device state, for `joinStream`; a copy that belongs to the caller. Devices may write to
   * RAM while they are saved: a tail scan comes after this. What the guest's network card had sent
   * by the pause was told before it resolves. */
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
  /** For everything else. Its `stop` and `cont` count as somebody else's. */
  readonly qmp: QmpClient
  /** Thread ids of the vCPUs: for throttling, and to see whether the guest runs. */
  readonly vcpuThreads: readonly number[]
  /** Somebody else paused the guest, or it has shut down. */
  readonly pausedByOther: boolean
  /** Settles when QEMU is gone. Never rejects; never settles if it was never started. */
  readonly exited: Promise<QemuExit>
  /**
   * Starts the process; the guest is paused, or waits. Once only.
   *
   * Rejects with `ERR_ENDOPHYTE_QEMU_START`, and with the system's error if a file cannot be
   * opened.
   */
  start(options?: AbortOptions): Promise<void>
  /**
   * Pauses the guest (if it runs) and saves the state of its devices, in one write to QEMU.
   *
   * Both promises reject with `ERR_ENDOPHYTE_PAUSED` if somebody else paused it, or it has shut
   * down.
   */
  stopAndSaveState(): SavedState
  /**
   * Continues the guest.
   *
   * Rejects with `ERR_ENDOPHYTE_PAUSED` if somebody else paused it, or it has shut down.
   */
  cont(): Promise<void>
  /**
   * The head for `joinStream`: configuration and what lies outside of guest RAM. Pauses a running
   * guest for about a millisecond. Take it again after hot-plug. It also makes QEMU check that the
   * machine may be migrated at all.
   *
   * Rejects with `ERR_ENDOPHYTE_MACHINE_STATE` and `ERR_ENDOPHYTE_STREAM`.
   */
  saveHead(options?: AbortOptions): Promise<Uint8Array>
  /**
   * Roles `wait` and `try`, once: loads a stream from `joinStream`. Guest RAM must be complete
   * already. The guest is paused afterwards.
   *
   * Rejects with `ERR_ENDOPHYTE_MACHINE_STATE`: the stream does not fit; QEMU is then of no use.
   */
  load(stream: Uint8Array): Promise<void>
  /** `load` and `cont`. */
  loadAndContinue(stream: Uint8Array): Promise<void>
  /** Gives frames to the guest's network card: whole ones, each behind its length. The array must
   * not change any more. What the guest has no room for is dropped. */
  deliver(frames: Uint8Array): void
  /** Types on the guest's console. False: the guest does not read, nothing more should be typed. */
  type(text: string): boolean
  /** Kills QEMU at once; nothing of a guest is kept inside it. Idempotent; settles when it is
   * gone. */
  stop(): Promise<void>
}
