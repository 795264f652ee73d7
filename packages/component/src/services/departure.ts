/** What components and the manager of machines tell each other when a machine is drained. */
import type { AbortOptions, NodeId } from '@mycelium/interface'
import type { ShutdownPhase } from './shutdown.ts'

/**
 * Why a machine is out of service.
 *
 * - `maintenance`: it will return, so it is not replaced while it is off.
 * - `shutdown`: its system has shut down, and nobody has said that it will return.
 * - `for-good`: it will not return, so its data moves too.
 * - `resuming`: it takes work again, and what was moved away is on its way back.
 */
export type DrainState = 'maintenance' | 'shutdown' | 'for-good' | 'resuming'

/** A machine that is about to be switched off, or that has come back. */
export interface Departure {
  readonly node: NodeId
  readonly state: DrainState
  /**
   * Where the hook runs. Each is called twice: with `network` on the full node that manages the
   * drain, and with `machine` on the drained node itself, for what only that node knows.
   */
  readonly scope: 'network' | 'machine'
  /** The names of the losses that the user has accepted. */
  readonly accepted: readonly string[]
  /** The ids of the duties that the drain has moved off the machine. */
  readonly moved: readonly string[]
  /** True if the machine returns under a new id, and so keeps only what components `inherit`. */
  readonly getsNewId?: boolean
  /** True if it goes without a drain. A candidate must then take over by itself. */
  readonly isSudden?: boolean
}

/** Something that the network has only as long as enough machines hold it. */
export interface Duty {
  /** Who holds it now, reachable and in sync: node ids, or other names such as of a witness. */
  readonly holders: readonly string[]
  /** How many holders it needs. */
  readonly needed: number
  /** Who becomes a holder by itself or through `drain`, without a user's help. */
  readonly candidates: readonly string[]
  /** What a drain waits for while candidates are needed, such as `web to move`. */
  readonly waitsFor: string
  /** What happens with too few holders. */
  readonly loss: Loss
  /**
   * An id such as `vm/web`. By it `resume` learns that the duty was moved, and another component
   * can add candidates: those of all duties with one id count for each.
   */
  readonly id?: string | undefined
}

export interface Loss {
  /** One lower-case word, which `--accept` takes. */
  readonly name: string
  /** What is true after the loss, such as `web has no standby`. */
  readonly message: string
  /** How to avoid the loss. */
  readonly fix?: string | undefined
  /** True for a short interruption, to which a yes at the terminal is consent enough. */
  readonly isBrief?: boolean | undefined
}

/** The part of a component in a drain. All three may be repeated at any time, on any full node. */
export interface DrainHooks {
  /** Lists the duties in which the machine has a part. It changes nothing. */
  beforeLeaving?(departure: Departure, options: AbortOptions): Promise<readonly Duty[]>
  /** Takes the next steps that hand duties to their candidates. It is called until none is left. */
  drain?(departure: Departure, options: AbortOptions): Promise<void>
  /**
   * Takes the next steps that bring back what was moved.
   * @returns what it still waits for; it is called until that is nothing
   */
  resume?(departure: Departure, options: AbortOptions): Promise<readonly string[]>
}

/** What the node itself needs from the component that drains machines. */
export interface Maintenance {
  /** Why this node is out of service, if it is. */
  readonly own: DrainState | undefined
  /** How far a shutdown of the whole network has come, if one is under way. */
  readonly shutdownPhase?: ShutdownPhase | undefined
  drainOf(node: NodeId): DrainState | undefined
  /** Returns how far a machine's drain has come, in a few words. */
  describe(node: NodeId): string | undefined
}

/** Returns true for a machine that gets no new work because it is drained, or being drained. */
export function isDrained(state: DrainState | undefined): boolean {
  return state !== undefined && state !== 'resuming'
}
