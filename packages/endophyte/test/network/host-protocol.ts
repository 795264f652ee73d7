/** The messages between a test and the host processes that it starts. */
import type { TrackerTierName } from '@mycelium/ram'
import type { GuardedMachineInit } from '../../src/index.ts'

/** `survivor`: the last host that is left boots the guest from its disk. */
export type HostRole = 'active' | 'standby' | 'survivor'

export interface NetworkHostConfig {
  readonly vm: string
  readonly self: string
  readonly role: HostRole
  readonly leaseSocket: string
  readonly channelFolder: string
  readonly intervalMs?: number
  /** If absent, waiting output triggers a checkpoint as soon as that is worthwhile. */
  readonly outputIntervalMs?: number
  /** Forces this tracking tier, and verifies every checkpoint page by page. */
  readonly verifiedTier?: TrackerTierName
  /** If true, a takeover compares the loaded memory with its checkpoint. */
  readonly verify?: boolean
  /** How long the lease and the channels tolerate a stall, if that must be longer than usual. */
  readonly stallMs?: number
  readonly machine: GuardedMachineInit
  /** If true, inbound frames that the guest may have missed are not replayed. */
  readonly isForgetful: boolean
}

/** Asks for the hash of a snapshot of the disk. The active host takes it, and both remove it. */
export interface SnapshotCommand {
  readonly snapshot: string
}

/** The host's new peers, the host to migrate the guest to, or a comparison of memory or disk. */
export type NetworkHostCommand =
  | readonly string[]
  | string
  | SnapshotCommand
  | { readonly isHashing: boolean }

/** Times are CLOCK_BOOTTIME in milliseconds. */
export type NetworkHostEvent =
  | { readonly type: 'ready' }
  | { readonly type: 'said' | 'ended'; readonly text: string }
  | { readonly type: 'printed'; readonly lines: readonly string[] }
  | { readonly type: 'machine'; readonly pid: number }
  | { readonly type: 'compared'; readonly mismatchPages: number }
  | { readonly type: 'hashed'; readonly snapshot: string; readonly sha256: string }
  | { readonly type: 'standby'; readonly phase: string; readonly reason?: string }
  | { readonly type: 'moved'; readonly stoodMs: number }
  | { readonly type: 'in-sync'; readonly members: readonly string[] }
  | {
      readonly type: 'takeover'
      readonly missedAt: number
      readonly grantedAt: number
      readonly loadedAt: number
      readonly at: number
      readonly mismatchPages?: number
    }
