/** What components and the node do when `mycelium shutdown` stops the whole network. */
import type { AbortOptions, NodeId } from '@mycelium/interface'

/**
 * The phases of a shutdown, in order. From the first one on, a node starts no guest.
 *
 * - `prepare`: copies that are nearly in sync get a moment to catch up.
 * - `stop`: work shuts down by itself, and is marked to start again.
 * - `force`: work that has not ended gets no more time.
 * - `flush`: what is left ends, and everything is written to the disks.
 */
export const SHUTDOWN_PHASES = ['prepare', 'stop', 'force', 'flush'] as const
export type ShutdownPhase = (typeof SHUTDOWN_PHASES)[number]

export interface ShutdownStep {
  readonly phase: ShutdownPhase
  /**
   * Where the hook runs: with `machine` on each node, and with `network` on the full node that runs
   * the command. The latter is left out while there is no majority.
   */
  readonly scope: 'network' | 'machine'
  /** The nodes that take part. */
  readonly nodes: readonly NodeId[]
  /** The nodes that answer but keep running, such as those of an earlier release. */
  readonly running: readonly NodeId[]
  readonly hasMajority: boolean
}

export interface ShutdownProgress {
  /** What the phase still waits for, such as `web to shut down`. */
  readonly waits: readonly string[]
  /** One sentence for each thing that has not ended cleanly, and that no wait would change. */
  readonly problems: readonly string[]
}

/** The part of a component in a shutdown. */
export interface ShutdownHook {
  /**
   * Takes the next steps of a phase. It is repeated until nothing waits or the phase's time is up,
   * and two full nodes may call it at once. What it stops must start again with the next daemon.
   */
  shutDown?(step: ShutdownStep, options: AbortOptions): Promise<ShutdownProgress>
}

/** Tells the node's process to stop its daemon, and when to start it again. */
export interface HaltOrder {
  /** The command that starts the daemon. It fails until the daemon runs, like every other. */
  readonly resumeCommand: string
  /** Resolves when the daemon should start without a command, or when `signal` aborts. */
  untilResumed(signal: AbortSignal): Promise<void>
}

/** Joins the progress of several parts. */
export function joinProgress(all: readonly Partial<ShutdownProgress>[]): ShutdownProgress {
  return {
    waits: all.flatMap(({ waits = [] }) => waits),
    problems: all.flatMap(({ problems = [] }) => problems),
  }
}
