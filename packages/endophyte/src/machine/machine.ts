/**
 * The interface through which the active and standby roles control one QEMU with its RAM, guard and
 * console. `guarded-machine.ts` implements it.
 */
import type { EventSource } from '@mycelium/interface'
import type { HeldLease } from '@mycelium/lease'
import type { RamPrimaryInit, Region } from '@mycelium/ram'
import type { DeviceMemory } from './device-memory.ts'
import type { GuestDisk } from '../disk/guest-disk.ts'
import type { SocketPlace } from './guard.ts'
import type { Balloon } from '../qemu/balloon.ts'
import type { Qemu } from '../qemu/qemu.ts'
import type { SavedState } from '../qemu/qemu-types.ts'

export interface MachineEvents {
  /** Lines of the guest's serial console, without line endings. */
  console: { readonly lines: readonly string[] }
  /** The guest was paused or resumed externally. */
  paused: object
  resumed: object
  /** The guest shut down or panicked. QEMU is still running. */
  shutdown: { readonly cause: string }
  /** The guest restarted itself. */
  reset: object
  /** The guest sent these whole frames, each prefixed with its 4-byte big-endian length. */
  frames: { readonly frames: Uint8Array }
  /** The guest's network card no longer works. */
  unplugged: { readonly reason: string }
  /** QEMU is gone, for whatever reason. */
  exited: { readonly reason: string }
}

/** One QEMU. Throttling affects only its vCPUs, and is lifted to pause them. */
export interface Machine extends EventSource<MachineEvents>, AsyncDisposable {
  /** Guest RAM. */
  readonly region: Region
  /** QEMU's process. */
  readonly pid: number
  /** The process that writes to the RAM, and the ways to track it. Undefined means this process. */
  readonly writer: RamPrimaryInit['writer']
  /** The vCPU thread ids. Empty before {@link start}, or without QEMU. */
  readonly vcpuThreads: readonly number[]
  /** `kvm` or `tcg`. */
  readonly accelerator: string
  /** QEMU's machine type. Undefined if the machine is not a QEMU. */
  readonly machineType: string | undefined
  /** Its disk, if it has one. */
  readonly disk: GuestDisk | undefined
  /** The memory outside RAM that the guest writes, if it has any that is replicated. */
  readonly deviceMemory?: DeviceMemory | undefined
  readonly balloon?: Balloon | undefined
  /** Connects to its screen, if it has one. */
  readonly openScreen?: Qemu['openScreen']
  /** Starts QEMU, paused, and its guard. */
  start(): Promise<void>
  /**
   * Ties the guest to `lease`: the guard releases the lease when QEMU dies, and kills QEMU when the
   * lease expires, unless it lasts. An unreplicated machine is paused instead, until a renewal.
   * Call it before the guest runs.
   */
  bind(lease: HeldLease): void
  /** Sets the remote nodes that the guard notifies when it releases the lease. */
  setHeirs(heirs: Heirs): void
  /**
   * Pauses the guest and saves its device state in one request, since each round trip to QEMU
   * lengthens the pause. Rejects with `ERR_ENDOPHYTE_PAUSED` if it was paused externally, but not
   * if it has powered off.
   */
  stopAndSaveState(): SavedState
  cont(): Promise<void>
  /**
   * Sets the throttling until the next call.
   * @param intensity - the share of time to stay idle, from 0 (no throttling) to 1
   * @returns false if throttling is not possible on this host
   */
  throttle(intensity: number): boolean
  /** Calls back once when the guest is idle, possibly at once. Returns a cancel function. */
  whenIdle(callback: () => void): () => void
  /** Returns false if the guest is known to be idle at this moment. */
  isComputing?(): boolean
  /** Returns the CPU time that the guest has used. */
  vcpuMs?(): number
  /** Whether QEMU has been stuck for ten calls. Call it once a second, after {@link start}. */
  isHung(): Promise<boolean>
  /** Returns false if the last {@link isHung} has found no sign of a hang, so the next may wait. */
  isStuck?(): boolean
  /** Asks the guest to shut down. */
  pressPowerButton(): Promise<void>
  /**
   * Delivers frames to the guest, or drops them. The caller must not change the array afterwards.
   */
  deliver(frames: Uint8Array): void
  /**
   * Saves the head, the part of a migration stream before the device state. This pauses a running
   * guest briefly.
   */
  saveHead(): Promise<Uint8Array>
  /** Loads head, device state and device memory into a waiting QEMU. The guest stays paused. */
  load(head: Uint8Array, state: Uint8Array, memory?: readonly Uint8Array[]): Promise<void>
  /** Kills QEMU and waits until it is gone. Idempotent. */
  stop(): Promise<void>
  /** Disposes of the machine, but hands its unchanged RAM to the caller. */
  leaveRegion(): Promise<Region>
}

/** A machine whose memory is not replicated, and whose disk another process serves. */
export interface UnreplicatedMachine extends Machine {
  /** Resumes a guest that a disk error has halted, which retries the same request. */
  retryDisk(): Promise<void>
  /** Pauses or resumes the guest. A pause emits `paused`, as a disk error does. */
  setPaused(isPaused: boolean): Promise<void>
}

/** The remote nodes ("heirs") that can release the lease of a failed host on its behalf. */
export interface Heirs {
  /** Their addresses, at most 16. Each gets the sealed message over its own connection. */
  readonly places: readonly SocketPlace[]
  /** Encrypts the message, since any reader could release the lease. Adds at most 256 bytes. */
  seal(message: Uint8Array): Uint8Array
}
