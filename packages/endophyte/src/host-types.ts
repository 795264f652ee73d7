/** The public types of a host that runs a VM with memory replication. */
import type { Duplex } from 'node:stream'
import type {
  AbortOptions,
  BulkChannel,
  BulkChannelProvider,
  Clock,
  FencingEpoch,
  FencingLeases,
  LeaseInit,
  MonotonicMs,
  NodeId,
  TypedEvents,
  VmPort,
} from '@mycelium/interface'
import type { HeldLease } from '@mycelium/lease'
import type {
  Compression,
  EncodedBytes,
  EncodingStats,
  PacerInit,
  Pacing,
  StandbyPhase,
  TrackerInfo,
  TrackerTierName,
} from '@mycelium/ram'
import type { UnprotectedPolicy } from './core/checkpoint/protection.ts'
import type { DiskScrubResult } from './disk/disk-scrub.ts'
import type { DiskSnapshots } from './disk/disk-snapshots.ts'
import type { GuardedMachineInit } from './machine/machine-init.ts'
import type { Heirs } from './machine/machine.ts'
import type { Balloon } from './qemu/balloon.ts'

/** Leases whose grants a guard can enforce and release. */
export interface HeldLeases extends FencingLeases {
  acquire(name: string, init: LeaseInit, options?: AbortOptions): Promise<HeldLease>
}

/**
 * Watches the machine at the other end of a channel until `signal` aborts, also after the channel
 * has closed. It calls `changed` when that machine goes down or responds again. A wrong report
 * costs a standby or a takeover, and is never unsafe. The `active` role should report first, so
 * that the guest stays where it is when only the link is cut.
 */
export type WatchPeer = (
  watch: {
    readonly channel: BulkChannel
    /** The role of this host. */
    readonly role: 'active' | 'standby'
    readonly signal: AbortSignal
  },
  changed: (isDown: boolean) => void,
) => void

/** The configuration of one VM on this host. CONFIGURATION.md explains the pacing settings. */
export interface VmConfig extends PacerInit {
  /** The VM's name. It also names the lease, the memory region and the channels. */
  readonly vm: string
  /** This node. */
  readonly self: NodeId
  /** The nodes that may be standbys. */
  readonly peers: readonly NodeId[]
  /** The lease's time to live. After a silent failure, a takeover waits up to this long. */
  readonly ttlMs: number
  /**
   * Lets the guest outlast its lease. It then keeps running while the grantor is unreachable, and
   * keeps serving while a standby acknowledges. In return, a standby takes over as soon as
   * `watchPeer` reports the active host. An expired lease no longer proves that the guest has
   * ended: see `hostsThatCanEnd`. It has no effect with `outputCommit: 'best-effort'`.
   * @default false
   */
  readonly outlastsLease?: boolean
  /**
   * How long a checkpoint waits for a standby whose channel has lost its link. The standby is then
   * dropped. While no checkpoint waits, the channel's own grace period applies.
   * @default the channel's grace period
   */
  readonly linkGraceMs?: number
  /**
   * What happens to output while no standby is in sync, at first or after the last has left. With
   * `continue` it is released, and its state is lost if this host fails. With `hold` it waits for a
   * standby. It must be the same on all hosts of the VM.
   * @default 'continue'
   */
  readonly unprotected?: UnprotectedPolicy
  /**
   * The method of finding dirty pages.
   * @default the best that works
   */
  readonly tier?: TrackerTierName
  /**
   * The compression of pages.
   * @default by the round-trip time to the standbys: none, `lz4` from 10 ms, `zstd` from 100 ms;
   * and `zstd` for a mostly idle guest
   */
  readonly compression?: Compression
  /**
   * How long output should wait for the standbys at most. A guest that writes more than they can
   * take in that time is slowed down.
   * @default by the round-trip time to the standbys: 250, 1,000 from 10 ms, 4,000 from 100 ms
   */
  readonly maxDelayMs?: number
  /**
   * The TCP ports in the guest whose connections belong to the operator, such as those of a control
   * plane. They do not count as clients.
   * @default none
   */
  readonly ownPorts?: readonly number[]
  /**
   * The ALPN name that marks the operator's TLS connections to other ports, such as probes. A
   * connection whose first segment with payload contains it does not count as a client.
   * @default none
   */
  readonly ownProtocol?: string
  /**
   * Whether a takeover compares the RAM with the checkpoint before resuming.
   * @default false
   */
  readonly verify?: boolean
  /**
   * Maps a node to the name under which its host holds this VM's lease.
   * @default the node's id
   */
  readonly holderOf?: (node: NodeId) => NodeId
}

/** The measurements of one acknowledged checkpoint ("epoch"). */
export interface EpochReport {
  /** `<fencing epoch>.<counter>` */
  readonly name: string
  /** The CLOCK_BOOTTIME at which QEMU was asked to pause the guest. */
  readonly startedAt: MonotonicMs
  /**
   * The time from `startedAt` until the guest was known to run again, which may be slightly after
   * it resumed. Extra pauses for lagging standbys are not included.
   */
  readonly pauseMs: number
  readonly dirtyPages: number
  /** The dirty pages that were found only by a second scan, after the device state was saved. */
  readonly tailPages: number
  /** The bytes sent to all standbys together. */
  readonly bytes: number
  /** The time from the end of the pause until every in-sync standby had the checkpoint. */
  readonly lagMs: number
  readonly acknowledgedBy: readonly NodeId[]
  /** True if all memory was hashed during the pause, which made it longer. */
  readonly isHashed: boolean
  readonly mismatchPages?: number
}

/** What replication has cost a guest and its clients in the last 10 seconds. */
export interface ReplicationDelay {
  /** The longest time for which output to clients has waited, or still waits, for the standbys. */
  readonly delayMs: number
  /** The limit in force: see {@link VmConfig.maxDelayMs}. */
  readonly maxDelayMs: number
  /** The share of time, from 0 to 1, in which its vCPUs, disk or network input were held back. */
  readonly slowdown: number
  /** Where checkpoints have spent most of their time. It is absent if that is not known. */
  readonly cause?: 'link' | 'standby-disk' | 'cpu'
  /** The speed of the link to the slowest standby, as last measured while it was the limit. */
  readonly linkBytesPerSecond?: number
}

/** The replication statistics of an active VM. An "epoch" is a checkpoint. */
export interface EndophyteStats {
  readonly pacing: Pacing
  /** It is absent while no standby is in sync. */
  readonly delay?: ReplicationDelay
  /** The number of checkpoints acknowledged since this host became active. */
  readonly epochs: number
  /** The time between the starts of the last two checkpoints. */
  readonly epochMs?: number
  readonly pauseMs?: number
  readonly lagMs?: number
  readonly dirtyPages?: number
  /** The bytes of the last checkpoint, summed over all standbys. */
  readonly epochBytes: number
  /** The bytes handed to channels, including full syncs. */
  readonly sentBytes: number
  /** The bytes of data that the guest has written to its disk on this host. */
  readonly writtenBytes?: number
  /** The number of pages by encoding, in checkpoints and full syncs. */
  readonly pages: EncodingStats
  /** The encoded size of those pages, without message headers. */
  readonly encodedBytes: EncodedBytes
  /** The number of pages that the slowest standby still lacks. */
  readonly backlogPages: number
  readonly lastAcknowledged?: string
  /** The committed in-sync set. */
  readonly inSync: readonly NodeId[]
}

/**
 * - `disk-missing`: the files of the guest's disk were removed or replaced while they were open
 * - `qemu-hung`: QEMU has neither answered nor run for ten seconds
 */
export type MachineFault = 'disk-missing' | 'qemu-hung'

/** The events of a VM's host. */
export interface EndophyteEvents {
  /** A human-readable status line. */
  status: { readonly text: string }
  /** A lease was granted to this host. */
  lease: { readonly epoch: FencingEpoch; readonly at: MonotonicMs }
  /** The guest of a booting host is paused because its lease is late, or goes on after that. */
  'lease-pause': { readonly isPaused: boolean }
  /** QEMU has started. On a standby it waits for a state. */
  machine: {
    readonly pid: number
    readonly accelerator: string
    /** The thread ids of the vCPUs, which show from outside whether the guest runs. */
    readonly vcpuThreads: readonly number[]
  }
  /** A fault was detected on this host, or has cleared. */
  fault: { readonly name: MachineFault; readonly isPresent: boolean }
  tracker: TrackerInfo
  /** The guest restarted itself. */
  reset: object
  backup: {
    readonly id: NodeId
    readonly phase: StandbyPhase | 'lost'
    readonly reason?: string
  }
  /** A standby's copy has advanced. Without `percent`, it is complete or has failed. */
  copy: { readonly id: NodeId; readonly percent?: number }
  /**
   * A standby was dropped because it stalled, and stays out until it has been prompt for a while.
   * Without `reason`, it may return.
   */
  excluded: { readonly id: NodeId; readonly reason?: string }
  /** A request to this active host's disk has waited for 10 s, or the disk works again. */
  'disk-hung': { readonly isPresent: boolean }
  /** The committed in-sync set has changed. If it is empty, the VM is unprotected. */
  'in-sync': { readonly members: readonly NodeId[] }
  /** The pacing of the guest has changed. */
  pacing: Pacing
  /** A checkpoint was acknowledged. */
  epoch: EpochReport
  /** Console lines as soon as they are printed. A failover may undo them. */
  console: { readonly lines: readonly string[]; readonly at: MonotonicMs }
  /** Committed console lines, which no failover will undo. */
  output: { readonly lines: readonly string[] }
  /** This standby has applied a checkpoint. */
  applied: { readonly name: string; readonly mismatchPages?: number }
  /** This standby may not take over. */
  'refused-takeover': { readonly code: string; readonly text: string }
  /** This host has taken over the guest. All times are CLOCK_BOOTTIME. */
  takeover: {
    /** The checkpoint from which the guest resumes. */
    readonly epoch: string
    readonly fencing: FencingEpoch
    readonly missedAt: MonotonicMs
    readonly grantedAt: MonotonicMs
    readonly loadedAt: MonotonicMs
    readonly mismatchPages?: number
  }
  /** A guest that was migrated here is running. */
  moved: {
    readonly from: NodeId
    /**
     * The downtime, from QEMU's reply to `stop` on the source to its reply to `cont` here. It is
     * present only if both hosts are on one machine, and so share a clock.
     */
    readonly blackoutMs?: number
  }
  /** The guest was migrated away, and this host goes on as its standby. */
  stayed: object
}

export interface EndophyteHostDeps {
  readonly leases: HeldLeases
  readonly channels: BulkChannelProvider
  /**
   * A CLOCK_BOOTTIME clock, as the guard and `leases` use.
   * @default `createBoottimeClock()`
   */
  readonly clock: Clock
  /**
   * The port for the guest's network card. Each host has its own. The caller owns it, and closes it
   * after the host.
   * @default none
   */
  readonly port?: VmPort
  /**
   * The failure detector for a VM with `outlastsLease`.
   * @default none, so that a takeover waits for the lease
   */
  readonly watchPeer?: WatchPeer
  /** @internal The machine that runs the guest. */
  readonly machine: GuardedMachineInit
}

/** The limits that keep a guest within the memory of its hosts. */
export interface MemoryLimits {
  /** If true, the guest is paused. Its checkpoints go on. */
  readonly isPaused: boolean
  /** If true, its dirty pages are counted, so that a checkpoint fits into the buffer. */
  readonly isBusy: boolean
  /** If true, memory stays reserved until the next checkpoint, so an idle guest gets one soon. */
  readonly isReleasing?: boolean
  /** The size of the buffer for pages in transit, if that is less than the pacer's. */
  readonly bufferBytes: number
}

/** The memory of a guest that runs on this host. */
export interface ActiveMemory {
  readonly balloon: Balloon
  /** Returns the standbys that could take over now. */
  inSync(): readonly NodeId[]
  /** Returns the CPU time that the guest has used on this host, or 0 if that is unknown. */
  vcpuMs(): number
  limit(limits: MemoryLimits): void
}

/** The options of {@link EndophyteHost.startActive}. */
export interface StartOptions {
  /**
   * Boots from the local disk a guest whose memory was lost on all hosts, after waiting for the old
   * lease to expire. Do not use it while an in-sync standby survives.
   * @default false
   */
  readonly fromDisk?: boolean
  /**
   * Starts only if this is still the VM's latest fencing epoch (0n for none). After a later one the
   * VM has run, and a standby may have its state.
   * @default any
   */
  readonly after?: FencingEpoch
  /**
   * Starts with a new disk, ignoring any earlier VM of this name.
   * @default false
   */
  readonly isNew?: boolean
  /**
   * The guest boots when this has resolved. It is called with the lease held, if there is a
   * balloon. It must settle when the signal aborts.
   */
  readonly beforeBoot?: (balloon: Balloon, signal: AbortSignal) => Promise<void>
  /**
   * QEMU starts when this has resolved. It is called with the lease held, and must settle when the
   * signal aborts.
   */
  readonly beforeStart?: (signal: AbortSignal) => Promise<unknown>
}

/** The options of {@link EndophyteHost.handOver}. */
export interface HandOverOptions {
  /**
   * Keeps this host as a standby, from the final checkpoint, so that the guest stays protected. The
   * target holds output for up to 3 s until this host is ready. It must have it among its `peers`.
   * @default false
   */
  readonly isStaying?: boolean
}

/** One VM on one host, as the active host or as a standby. */
export interface EndophyteHost extends AsyncDisposable, TypedEvents<EndophyteEvents> {
  /**
   * Resolves when the VM no longer runs or waits here, with the reason, or undefined after `stop`.
   */
  readonly ended: Promise<Error | undefined>
  /**
   * Boots the guest here. Rejects with `ERR_ENDOPHYTE_NOT_IN_SYNC` if it has run before and was not
   * shut down, or if the local disk lacks some of its writes. Rejects with `ERR_LEASE_HELD` if it
   * runs elsewhere.
   */
  startActive(options?: StartOptions): Promise<void>
  /** Starts as a standby, which becomes the active host after a takeover. */
  startStandby(): Promise<void>
  /** The former name of {@link EndophyteHost.startStandby}. */
  startBackup(): Promise<void>
  setPeers(peers: readonly NodeId[]): void
  /**
   * Sets the remote nodes that the guard notifies, besides the lease server, once this process and
   * QEMU are dead. They release the lease if nothing on this machine is left to do so.
   */
  setHeirs(heirs: Heirs): void
  /**
   * While this is on, all output of a VM with `outlastsLease` needs a lease in time, and a standby
   * waits for the lease. Set it while anything takes a free lease to mean a silent guest.
   */
  setLeaseRequired(isOn: boolean): void
  /**
   * Reports that this process has just been unable to run for that long. After a stall of more than
   * 500 ms, a standby waits up to a minute for a silent host that `watchPeer` has not reported.
   */
  reportStall(ms: number): void
  /** Changes {@link VmConfig.maxDelayMs}. With undefined, the default applies again. */
  setMaxDelay(ms: number | undefined): void
  /** Sends page hashes with every checkpoint for standbys to compare. This lengthens each pause. */
  setHashing(isOn: boolean): void
  /**
   * Returns the present snapshots of the guest's disk, or undefined while no disk is open. Only the
   * active host can take one. Each standby that is in sync then takes it with the next checkpoint.
   */
  snapshots(): DiskSnapshots | undefined
  /**
   * Compares the guest's disk with those of the standbys in sync, at 32 MiB/s while the guest runs.
   * A standby that differs is resynced. A block that fails its own checksum here is fetched from a
   * standby. Rejects with `ERR_ENDOPHYTE_DISK` if no standby can be compared, or another comparison
   * runs. An abort ends it with a `failure`. Returns undefined unless this host runs a guest with a
   * disk.
   */
  scrubDisk(options: { readonly signal: AbortSignal }): Promise<DiskScrubResult> | undefined
  /** Returns undefined while this host is not active, or if the guest has no balloon. */
  memory(): ActiveMemory | undefined
  /** Returns replication statistics, or undefined while this host is not active. */
  stats(): EndophyteStats | undefined
  /**
   * Ends the VM permanently, as if the guest had shut down, so that no standby takes over. Resolves
   * once that is committed. On a standby, or after a handover, this equals `stop`.
   */
  shutDown(): Promise<void>
  /** Asks the guest to shut down, if it runs here. A guest that is still booting may miss this. */
  pressPowerButton(): void
  /**
   * Opens a VNC connection without a password to a guest with firmware, or returns undefined if the
   * guest does not run here. The picture is held until it is committed, like all other output.
   */
  openScreen(): Promise<Duplex> | undefined
  /**
   * Migrates the running guest to an in-sync standby. Resolves when it runs there and this host has
   * ended. After any failure the guest continues, here or on another in-sync standby. If it
   * continues here, this rejects with `ERR_ENDOPHYTE_NOT_IN_SYNC` or `ERR_ENDOPHYTE_NOT_MOVED`.
   */
  handOver(to: NodeId): Promise<void>
  /**
   * Migrates the guest to `to`, as above. If `options.isStaying` is set, this host does not end:
   * the promise resolves when the guest runs on `to` and this host is its standby.
   */
  handOver(to: NodeId, options: HandOverOptions): Promise<void>
  /** Stops the guest or the waiting QEMU. Idempotent. */
  stop(): Promise<void>
}
