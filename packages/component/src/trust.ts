import type { AbortOptions, NodeId } from '@mycelium/interface'

/** What the network has found out about a node. */
export interface Standing {
  /** 0 to 1000. Absent: nothing is known. */
  readonly points?: number
  /**
   * `trusted`: gets work. `unproven`: gets it where too few are trusted. `barred`: gets none.
   * A node of which nothing is known is `trusted`.
   */
  readonly rank: 'trusted' | 'unproven' | 'barred'
}

/** A computation that gives the same on every node. */
export interface Computation {
  /** By which those know it who compute it: the hash of a module. */
  readonly program: string
  readonly input: Uint8Array
}

export type Compute = (task: Computation, options: AbortOptions) => Promise<Uint8Array>

export interface FinalOptions extends AbortOptions {
  /** Who can compute it. Those of them are asked that decide. */
  readonly peers: readonly NodeId[]
  /** Both as `VerifyOptions` of `@mycelium/consensus`. */
  readonly timeoutMs?: number
  readonly patienceMs?: number
}

export interface FinalResult {
  readonly output: Uint8Array
  /** As `@mycelium/consensus` encodes it. */
  readonly certificate: Uint8Array
}

/** Of the one component by which the network decides together, and judges its nodes. */
export interface Judge {
  standingOf(node: NodeId): Standing
  /** The value of a policy, as `tasks.liars`. `undefined`: none was decided. */
  policy(name: string): string | undefined
  /** By so many deciding members that one is honest. It counts for their trust. */
  verifyFinally(task: Computation, options: FinalOptions): Promise<FinalResult>
  /** Hands in evidence as `@mycelium/consensus` encodes it. Resolves when it is decided. */
  report(evidence: Uint8Array, options?: AbortOptions): Promise<void>
}

/**
 * The {@link Judge} as every component has it. Reading starts and loads nothing; `verifyFinally`
 * and `report` start the judge.
 */
export interface Trust extends Judge {
  /** By which this node computes final results. Set by the component that lends its processors. */
  compute: Compute | undefined
}
