/**
 * One QEMU with everything that belongs to it on this host: its RAM, its guard, its console. What
 * the roles (active, backup) see of it; `guarded-machine.ts` makes it.
 */
import type { EventSource } from '@mycelium/interface'
import type { HeldLease } from '@mycelium/lease'
import type { RamPrimaryInit, Region } from '@mycelium/ram'
import type { GuestDisk } from './disk/guest-disk.ts'
import type { SocketPlace } from './guard.ts'

export interface MachineEvents {
  /** Lines of the guest's serial console, without their ends. */
  console: { readonly lines: readonly string[] }
  /** Somebody else stopped or continued the guest. */
  paused: object
  resumed: object
  /** The guest shut down or panicked; QEMU still lives. */
  shutdown: { readonly cause: string }
  /** The guest restarted itself. */
  reset: object
  /** The guest has sent these frames: whole ones, each behind its length (4 bytes, big-endian). */
  frames: { readonly frames: Uint8Array }
  /** Its network card is of no use any more. */
  unplugged: { readonly reason: string }
  /** QEMU is gone, for whatever reason. */
  exited: { readonly reason: string }
}

export interface StoppedState {
  /** The guest stands still. */
  readonly stopped: Promise<void>
  /** Its device state, complete. By then all frames were told that it had sent. */
  readonly state: Promise<Uint8Array>
}

/** A part of a guest that can be slowed down: its vCPUs today, its disk when it has one. */
export interface Brake {
  /**
   * @param intensity - part of the time in which it does nothing, 0 to 1, until it is told
   * otherwise; 0: it is not slowed down
   * @returns false: it cannot be slowed down here
   */
  throttle(intensity: number): boolean
}

/** As a {@link Brake} it slows its vCPUs down, and them only; never while it stops or starts. */
export interface Machine extends EventSource<MachineEvents>, Brake, AsyncDisposable {
  /** Guest RAM. */
  readonly region: Region
  /** QEMU's process. */
  readonly pid: number
  /** The process that writes to the RAM, and the ways to track it. Undefined: this process. */
  readonly writer: RamPrimaryInit['writer']
  /** Its threads that run the guest; none before {@link start}, or without QEMU. */
  readonly vcpuThreads: readonly number[]
  /** `kvm` or `tcg`. */
  readonly accelerator: string
  /** As QEMU calls it; none: it is no QEMU. */
  readonly machineType: string | undefined
  /** Its disk, if it has one. */
  readonly disk: GuestDisk | undefined
  /** Starts QEMU, paused, and its guard. */
  start(): Promise<void>
  /** From now on the guest runs only as long as `lease` is valid: the guard kills QEMU at that
   * moment, and gives the lease back if QEMU dies before. To be called before the guest runs. */
  bind(lease: HeldLease): void
  /** Who else hears from the guard that the lease is free. */
  setHeirs(heirs: Heirs): void
  /** One request for both, since each way to QEMU costs time in which the guest stands still.
   * Rejects `ERR_ENDOPHYTE_PAUSED` if somebody else has paused the guest. */
  stopAndSaveState(): StoppedState
  cont(): Promise<void>
  /** Calls back once, perhaps at once, when the guest is idle. @returns what cancels it */
  whenIdle(callback: () => void): () => void
  /** Whether QEMU has been stuck for ten calls. Call it once a second, after {@link start}. */
  isHung(): Promise<boolean>
  /** Asks the guest to shut down. */
  pressPowerButton(): Promise<void>
  /** Frames for the guest; they may be lost. The array must not change any more. */
  deliver(frames: Uint8Array): void
  /** The part of a loadable stream that comes before the device state. Pauses the guest shortly;
   * continues it, unless it was paused before. */
  saveHead(): Promise<Uint8Array>
  /** Loads head and device state into a waiting QEMU. The guest stays paused. */
  load(head: Uint8Array, state: Uint8Array): Promise<void>
  /** Kills QEMU and waits until it is gone. Idempotent. */
  stop(): Promise<void>
  /** Ends it as disposing does, but leaves its RAM, as it is, to the caller. */
  leaveRegion(): Promise<Region>
}

/** One whose memory nobody copies, and whose disk another process serves. */
export interface LoneMachine extends Machine {
  /** If an error of its disk has halted the guest, lets it go on with the same request. */
  retryDisk(): Promise<void>
}

/** Whoever can give a lease back for a host that has died. */
export interface Heirs {
  /** Where they listen: at most 16. Each gets the sealed message over a connection of its own. */
  readonly places: readonly SocketPlace[]
  /** Encrypts the message, for whoever reads it can give the lease back; adds at most 256 bytes. */
  seal(message: Uint8Array): Uint8Array
}
