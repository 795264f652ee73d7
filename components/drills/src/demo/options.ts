import type { Compression, TrackerTierName } from '@mycelium/ram'

/** The options of `mycelium drill memory`. */
export interface DemoOptions {
  /** The guest's memory in MiB. */
  readonly memory: number
  /** The number of guest CPUs, all of which write. */
  readonly cpus: number
  /** The checkpoint interval in milliseconds. */
  readonly interval: number
  /** Pages of 4 KiB that the guest writes per interval. */
  readonly load: number
  /** The MiB over which the guest spreads its writes. */
  readonly workingSet: number
  readonly kills: number
  /** Seconds of replication before each kill. */
  readonly seconds: number
  /** The random seed for the guest's writes and the timing of kills. */
  readonly seed: number
  /** A file for all host events. */
  readonly log?: string
  /** The counter at which the guest corrupts one of its pages, to test that the drill notices. */
  readonly corrupt?: number
  /** The counter after which the guest hangs, to test that the drill notices. */
  readonly hang?: number
  readonly tier?: TrackerTierName
  readonly compression?: Compression
}

/** The guest of `drill memory` with its default options. */
export const DEFAULT_GUEST = {
  memory: 256,
  cpus: 1,
  interval: 100,
  load: 2_000,
  workingSet: 64,
  seed: 1,
} as const
