/** What a component that places work on machines tells `capacity` and `rebalance`. */
import type { AbortOptions, NodeId } from '@mycelium/interface'

/** Something that the network could not make up for after it has lost machines. */
export interface Shortfall {
  /**
   * - `blocked`: nothing can take over or be replaced.
   * - `stopped`: something cannot be used any more.
   * - `weakened`: something goes on with less protection than it should have.
   */
  readonly severity: 'blocked' | 'stopped' | 'weakened'
  /** A clause that follows "Without NODE,", such as `the VM web has no standby`. */
  readonly message: string
  /** What the best remaining machine lacks, if more of it would help. */
  readonly missing?: { readonly resource: 'memory' | 'disk'; readonly bytes: number } | undefined
}

/** A picture of the present, from which the effect of failures is computed. */
export interface Forecast {
  /** The failure domains of the machines, if the component knows them. */
  readonly zones?: ReadonlyMap<NodeId, string>
  /** Returns what is wrong once these machines have failed, and all repairs are done. Pure. */
  without(gone: ReadonlySet<NodeId>): readonly Shortfall[]
}

/** What the guests of a machine take of its memory. */
export interface MachineUsage {
  readonly node: NodeId
  readonly memoryMebibytes: number
  readonly reservedMebibytes: number
  /** It is absent if the machine does not report it. */
  readonly usedMebibytes?: number | undefined
  /** What all its other programs use, including the node. */
  readonly othersMebibytes?: number | undefined
  /** What new guests may reserve. */
  readonly freeMebibytes?: number | undefined
  /** How busy all its programs kept its CPUs in the last minute. */
  readonly cpuPercent?: number | undefined
  /** True if it lacks memory for the guests that it has. */
  readonly isShort?: boolean | undefined
}

/** One step that brings work closer to its rules, or relieves a machine. */
export interface Move {
  /** What moves, such as `replica`. It decides which component executes the move. */
  readonly kind: string
  /** The name of the resource of which it is a part. */
  readonly name: string
  readonly from: NodeId
  readonly to: NodeId
}

export interface PlannedMove extends Move {
  /** A sentence that says what moves, why, and what its users will notice. */
  readonly message: string
}

export interface MovePlan {
  /** The moves, in their order. Each assumes that the earlier ones have been made. */
  readonly moves: readonly PlannedMove[]
  /** Sentences on what should move, but cannot. */
  readonly obstacles: readonly string[]
}

export interface Mover {
  /** The kinds of move that it executes. */
  readonly kinds: readonly string[]
  /** Plans moves, and changes nothing. The load of a machine must never be the reason for one. */
  plan(options: AbortOptions): Promise<MovePlan>
  /** Plans the moves that relieve busy machines. `plan` must not want to undo any of them. */
  planByLoad?(options: AbortOptions): Promise<MovePlan>
  /**
   * Checks that a move is still possible, makes it, and resolves when the work is fully protected.
   * It must give up the former machine only after the new one is in sync.
   */
  execute(move: Move, options: AbortOptions): Promise<void>
}

export interface Placer {
  /** Reads the present state. It changes nothing. */
  forecast(options: AbortOptions): Promise<Forecast>
  /** Asks the machines what its guests use. */
  usage?(options: AbortOptions): Promise<readonly MachineUsage[]>
  readonly mover?: Mover
}
