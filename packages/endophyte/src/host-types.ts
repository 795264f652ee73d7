import type {
  AbortOptions,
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
  BackupPhase,
  Compression,
  EncodedBytes,
  EncodingStats,
  PacerInit,
  Pacing,
  TrackerInfo,
  TrackerTierName,
} from '@mycelium/ram'
import type { UnprotectedPolicy } from './core/protection.ts'
import type { GuardedMachineInit } from './guarded-machine.ts'
import type { Heirs } from './machine.ts'

/** Leases whose grants a guard can watch over. */
export interface HeldLeases extends FencingLeases {
  acquire(name: string, init: LeaseInit, options?: AbortOptions): Promise<HeldLease>
}

/** One VM, as this host sees it. How it is paced is explained in the README. */
export interface VmConfig extends PacerInit {
  /** Its name: of its lease, of its region, in the purposes of its channels. */
  readonly vm: string
  /** This node. */
  readonly self: NodeId
  /** Nodes that may be its backups. */
  readonly peers: readonly NodeId[]
  /** Time to live of the lease: after a silent death nobody takes over for so long. */
  readonly ttlMs: number
  /**
   * While nobody else holds the guest, at first and whenever the last backup has left: what it says
   * is seen all the same, and lost with this host (`continue`), or waits until a backup holds it
   * (`hold`). Equal on all hosts of the VM. @default 'continue'
   */
  readonly unprotected?: UnprotectedPolicy
  /** @default the best that works */
  readonly tier?: TrackerTierName
  /**
   * @default by the round trip to the backups: none, `lz4` from 10 ms, `zstd` from 100 ms; and
   * `zstd` for a quiet guest
   */
  readonly compression?: Compression
  /** Compare the RAM with the last epoch after loading, before the guest runs. @default false */
  readonly verify?: boolean
  /** The name by which a node's host of this VM holds leases. @default the node's */
  readonly holderOf?: (node: NodeId) => NodeId
}

export interface EpochReport {
  /** `<fencing epoch>.<counter>` */
  readonly name: string
  /** CLOCK_BOOTTIME at which the guest was asked to stand still. */
  readonly startedAt: MonotonicMs
  /** From then until it was captured and known to run again, which may be a little later than it
   * ran; if it had to stand longer for backups that do not keep up, without that. */
  readonly pauseMs: number
  readonly dirtyPages: number
  /** Of them, found only after the device state was saved. */
  readonly tailPages: number
  /** Sent to all backups together. */
  readonly bytes: number
  /** From the end of the pause until every backup in sync held the epoch. */
  readonly lagMs: number
  readonly acknowledgedBy: readonly NodeId[]
  /** The whole memory was hashed during the pause, which made it longer. */
  readonly isHashed: boolean
  readonly mismatchPages?: number
}

/** How the replication of an active VM goes. Times in milliseconds. */
export interface EndophyteStats {
  readonly pacing: Pacing
  /** Epochs acknowledged since this host became active. */
  readonly epochs: number
  /** From the start of the last epoch to the start of the one before. */
  readonly epochMs?: number
  readonly pauseMs?: number
  readonly lagMs?: number
  readonly dirtyPages?: number
  /** Bytes of the last epoch, to all backups together. */
  readonly epochBytes: number
  /** Bytes handed to channels, fills included. */
  readonly sentBytes: number
  /** Pages by encoding, of epochs and fills. */
  readonly pages: EncodingStats
  /** What these pages take in messages: their sum is all of it, but for heads. */
  readonly encodedBytes: EncodedBytes
  /** Pages that the backup furthest behind still lacks. */
  readonly backlogPages: number
  readonly lastAcknowledged?: string
  /** Who holds the guest, as committed. */
  readonly inSync: readonly NodeId[]
}

/**
 * - `disk-missing`: the files of the guest's disk were removed or replaced while they were open
 * - `qemu-hung`: QEMU has neither answered nor run for ten seconds
 */
export type MachineFault = 'disk-missing' | 'qemu-hung'

export interface EndophyteEvents {
  /** What goes on, for people. */
  status: { readonly text: string }
  /** A lease was granted to this host. */
  lease: { readonly epoch: FencingEpoch; readonly at: MonotonicMs }
  /** QEMU is up (a backup's waits). */
  machine: {
    readonly pid: number
    readonly accelerator: string
    /** Thread ids of its vCPUs: whether the guest runs can be seen from outside. */
    readonly vcpuThreads: readonly number[]
  }
  /** A check has found this fault on this host, or does not find it any more. */
  fault: { readonly name: MachineFault; readonly isPresent: boolean }
  tracker: TrackerInfo
  /** The guest restarted itself. */
  reset: object
  backup: {
    readonly id: NodeId
    readonly phase: BackupPhase | 'lost'
    readonly reason?: string
  }
  /** Who holds the guest, as committed; empty: the VM is unprotected. */
  'in-sync': { readonly members: readonly NodeId[] }
  /** How the guest is paced has changed. */
  pacing: Pacing
  /** An epoch was acknowledged. */
  epoch: EpochReport
  /** What the guest printed, at once; a failover may undo it. */
  console: { readonly lines: readonly string[]; readonly at: MonotonicMs }
  /** What the guest printed and no failover will undo. */
  output: { readonly lines: readonly string[] }
  /** On a backup: an epoch was applied. */
  applied: { readonly name: string; readonly mismatchPages?: number }
  /** This backup does not take over. */
  'refused-takeover': { readonly code: string; readonly text: string }
  /** The guest runs here now. All times are CLOCK_BOOTTIME. */
  takeover: {
    /** The epoch from which it runs on. */
    readonly epoch: string
    readonly fencing: FencingEpoch
    readonly missedAt: MonotonicMs
    readonly grantedAt: MonotonicMs
    readonly loadedAt: MonotonicMs
    readonly mismatchPages?: number
  }
  /** The guest that was moved here runs. */
  moved: {
    readonly from: NodeId
    /** How long it ran nowhere: from QEMU's answer to `stop` there to that to `cont` here. Only if
     * both hosts are on one machine: others have other clocks. */
    readonly blackoutMs?: number
  }
}

export interface EndophyteHostDeps {
  readonly leases: HeldLeases
  readonly channels: BulkChannelProvider
  /** CLOCK_BOOTTIME, as the guard's and that of `leases`. @default `createBoottimeClock()` */
  readonly clock: Clock
  /**
   * Where the guest's network card is plugged in; each host of the VM has one of its own. Stays the
   * caller's, who closes it after the host. @default nowhere
   */
  readonly port?: VmPort
  /** @internal What runs the guest. */
  readonly machine: GuardedMachineInit
}

export interface StartOptions {
  /**
   * Boots a guest whose memory is lost, with all who held it, from its disk here. It waits until
   * their lease has run out. While a backup in sync lives, leave it to that. @default false
   */
  readonly fromDisk?: boolean
  /** Only while this is the last lease on the VM, 0n: none. Later it has run, and a backup may hold
   * it. @default any */
  readonly after?: FencingEpoch
  /** The guest begins with a new disk, whatever VM had this name before. @default false */
  readonly isNew?: boolean
}

/** One VM on one host, active or backup. */
export interface EndophyteHost extends AsyncDisposable, TypedEvents<EndophyteEvents> {
  /** Settles when the VM does not run or wait here any more: with the reason, or with nothing after
   * `stop`. */
  readonly ended: Promise<Error | undefined>
  /**
   * Boots the guest here. Rejects with `ERR_ENDOPHYTE_NOT_IN_SYNC` if it has run before and was not
   * shut down, or if its disk here lacks some of what it wrote; with `ERR_LEASE_HELD` if it runs
   * elsewhere.
   */
  startActive(options?: StartOptions): Promise<void>
  /** Waits as a backup, and goes on as the active when it takes over. */
  startBackup(): Promise<void>
  setPeers(peers: readonly NodeId[]): void
  /**
   * Whom the guard tells that the lease is free, once this process and QEMU are dead, beside the
   * lease server: they help where nobody on this machine is left to tell it.
   */
  setHeirs(heirs: Heirs): void
  /** Sends page hashes with every epoch, for backups to compare. Lengthens each pause. */
  setHashing(isOn: boolean): void
  /** Nothing while this host is not active. */
  stats(): EndophyteStats | undefined
  /**
   * Ends the VM for good, as if the guest had shut down: no backup takes it over. Settles when this
   * is known to all. Elsewhere than on the active it does what `stop` does.
   */
  shutDown(): Promise<void>
  /** Asks the guest to shut down, if it runs here. One that still boots may miss that. */
  pressPowerButton(): void
  /**
   * Moves the running guest to a backup that is in sync. Settles when it runs there, and this host
   * has ended. Whatever goes wrong until then, the guest goes on, here or with another that holds
   * it: if here, it rejects `ERR_ENDOPHYTE_NOT_IN_SYNC` or `ERR_ENDOPHYTE_NOT_MOVED`.
   */
  handOver(to: NodeId): Promise<void>
  /** Stops the guest or the waiting QEMU. Idempotent. */
  stop(): Promise<void>
}
