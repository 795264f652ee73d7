/**
 * The IPC messages between the memory drill and its host processes. They are structured clones, so
 * they can carry bigints.
 */
import type { EndophyteEvents, GuestFiles, QemuAccelerator, QemuProbe } from '@mycelium/endophyte'
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import type { Compression, TrackerTierName } from '@mycelium/ram'

export interface HostConfig {
  readonly vm: string
  readonly self: NodeId
  readonly role: 'active' | 'backup'
  /** The directory (mode 0700) for the sockets of the channels between hosts. */
  readonly channelFolder: string
  readonly leaseSocket: string
  readonly qemu: QemuProbe
  readonly accelerator: QemuAccelerator
  readonly guest: GuestFiles
  readonly kernelArguments: string
  readonly memoryBytes: number
  /** @default 1 */
  readonly vcpus?: number
  readonly intervalMs: number
  readonly outputIntervalMs?: number
  readonly ttlMs: number
  /** Further arguments for QEMU. */
  readonly deviceArguments?: readonly string[]
  readonly tier?: TrackerTierName
  readonly compression?: Compression
}

export type HostCommand =
  | { readonly type: 'configure'; readonly config: HostConfig }
  | { readonly type: 'peers'; readonly peers: readonly NodeId[] }
  | { readonly type: 'hashing'; readonly isOn: boolean }
  | { readonly type: 'stop' }

export type HostEvent =
  | {
      [Name in keyof EndophyteEvents]: {
        readonly type: 'event'
        readonly name: Name
        readonly detail: EndophyteEvents[Name]
        readonly at: MonotonicMs
      }
    }[keyof EndophyteEvents]
  /** The host has started its role: the guest has booted, or the standby waits. */
  | { readonly type: 'ready' }
  /** The host failed, or the VM no longer runs or waits here. The process exits afterwards. */
  | { readonly type: 'ended'; readonly code?: string; readonly text?: string }

/** The names of all events, so that every one is forwarded; the type keeps the list complete. */
export const HOST_EVENT_NAMES = Object.keys({
  status: 0,
  reset: 0,
  lease: 0,
  machine: 0,
  fault: 0,
  tracker: 0,
  backup: 0,
  copy: 0,
  excluded: 0,
  'disk-hung': 0,
  'in-sync': 0,
  pacing: 0,
  epoch: 0,
  console: 0,
  output: 0,
  applied: 0,
  'refused-takeover': 0,
  takeover: 0,
  moved: 0,
  stayed: 0,
  'lease-pause': 0,
} satisfies Record<keyof EndophyteEvents, 0>) as readonly (keyof EndophyteEvents)[]
