import type { Duplex } from 'node:stream'
import type { AbortOptions, NodeId, TypedEvents } from '@mycelium/interface'
import type { BootOrder } from '../core/booting/boot-turn.ts'
import type { TrafficMilestone } from '../core/network/first-traffic.ts'
import type {
  ActiveMemory,
  EndophyteEvents,
  EndophyteHostDeps,
  StartOptions,
  VmConfig,
} from '../host-types.ts'
import type { Heirs } from '../machine/machine.ts'

/** A disk that NBD serves on this machine, with no other writer, until it is disposed. */
export interface AttachedDisk extends AsyncDisposable {
  readonly socketPath: string
  readonly exportName: string
  /** Its size. Without it, a guest that has booted early boots again. */
  readonly sizeBytes?: number | undefined
  /** The value to pass as {@link DiskRequest.resume} when the disk is attached again. */
  readonly continuity: number
  /** Resolves when the disk is no longer served. Never rejects. */
  readonly lost: Promise<void>
}

/** The options for attaching the guest's disk. */
export interface DiskRequest extends Required<AbortOptions> {
  /**
   * The continuity of the earlier attachment. It is set when the guest is already running, and so
   * depends on every write made under it, flushed or not.
   */
  readonly resume?: number
  /** The node that ran the guest before. It may have failed, so it is not worth waiting for. */
  readonly away?: NodeId
}

export interface BootingHostDeps extends Omit<EndophyteHostDeps, 'channels'> {
  /**
   * Attaches the disk, and waits as long as that may still succeed. If it rejects, the guest ends
   * here and is booted again.
   */
  readonly attachDisk: (request: DiskRequest) => Promise<AttachedDisk>
  /**
   * Watches another host until `signal` aborts, and calls `changed` when its machine or process
   * goes down or responds again. With `prefersRunner`, a former host that is down gets no head
   * start, and no stall of this host delays the boot then. A wrong report is never unsafe.
   * @default none, so that it always gets one
   */
  readonly watchHost?: (
    node: NodeId,
    signal: AbortSignal,
    changed: (isDown: boolean) => void,
  ) => void
  /**
   * Lets a guest without firmware boot early: from when `watchHost` reports its host as down, while
   * the lease runs out. It waits at the first use of its disk, and its output is held, until this
   * host has the lease. It has its `localDisks` at once.
   *
   * QEMU starts when this resolves with the expected size of the disk. The disk's server must also
   * serve it under the empty export name. The signal aborts if the early boot is given up before
   * the lease.
   * @default none, so that QEMU starts when the disk is attached
   */
  readonly prepareEarlyBoot?: (signal: AbortSignal) => Promise<{ readonly sizeBytes: number }>
  /**
   * See `StartOptions.beforeBoot`. It is called only for a machine with `hasCeiling`. A guest that
   * has booted early gets its disk after it.
   */
  readonly beforeBoot?: StartOptions['beforeBoot']
}

export type BootingConfig = BootOrder &
  Pick<VmConfig, 'vm' | 'ttlMs' | 'ownPorts'> & {
    /**
     * How long `handOver` lets the guest shut down before it is powered off.
     * @default 0
     */
    readonly shutdownMs?: number
  }

/** The events of a {@link BootingHost}. */
export interface BootingEvents extends EndophyteEvents {
  /** The guest has sent its first frame, or has met its first client. */
  traffic: { readonly milestone: TrafficMilestone }
  /** A guest runs without its lease, or that is given up. `machine` follows if it goes on. */
  'early-boot':
    | { readonly state: 'started'; readonly pid: number; readonly vcpuThreads: readonly number[] }
    | { readonly state: 'ended'; readonly reason: string }
}

/**
 * One host of a VM with cold failover: all hosts can reach the disk, memory is not replicated, and
 * the guest reboots when its host fails. While its lease is late the guest is paused, and it goes
 * on if no other host has got the lease meanwhile.
 */
export interface BootingHost extends AsyncDisposable, TypedEvents<BootingEvents> {
  /**
   * Waits for the lease, then boots and runs the guest. Call it once. Resolves with the reason why
   * the VM no longer runs or waits here, or undefined after `stop`. Rejects if the guest cannot
   * boot here.
   */
  run(): Promise<Error | undefined>
  /**
   * Sets the other hosts that are ready to boot the guest. The lease record has them as `inSync`.
   */
  setStandbys(nodes: readonly NodeId[]): void
  /** See `EndophyteHost.reportStall`. It is patient only with a host that `setStandbys` named. */
  reportStall(ms: number): void
  /** See `EndophyteHost.setHeirs`. */
  setHeirs(heirs: Heirs): void
  /**
   * Returns the memory of a guest with `hasCeiling`, from the event `machine` on. Of its limits
   * only `isPaused` applies.
   */
  memory(): ActiveMemory | undefined
  /** See `EndophyteHost.pressPowerButton`. */
  pressPowerButton(): void
  /** Like `EndophyteHost.openScreen`, but output is held only while the lease is late. */
  openScreen(): Promise<Duplex> | undefined
  /** Powers the guest off permanently: no host boots it again. On a standby this equals `stop`. */
  shutDown(): Promise<void>
  /** Powers the guest off and lets a standby boot it. May reject with `ERR_ENDOPHYTE_NOT_MOVED`. */
  handOver(to: NodeId): Promise<void>
  /** Stops the guest here, or stops waiting for the lease. Idempotent. */
  stop(): Promise<void>
}
