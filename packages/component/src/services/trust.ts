/** The contract for trust scores, BFT decisions and verified computation. */
import type { AbortOptions, NodeId } from '@mycelium/interface'

/** How far the network trusts a node. */
export interface Standing {
  /** The trust score, from 0 to 1000. Absent if nothing is known. */
  readonly points?: number
  /**
   * A `trusted` node gets work, an `unproven` one only if too few are trusted, and a `barred` one
   * none. A node about which nothing is known is `trusted`.
   */
  readonly rank: 'trusted' | 'unproven' | 'barred'
  /** True if the node's handshakes are refused, because it is proven to be Byzantine. */
  readonly isRefused?: boolean
}

/** A deterministic computation, which gives the same output on every node. */
export interface Computation {
  /** The program's identifier, which is the hash of a module. */
  readonly program: string
  readonly input: Uint8Array
}

export type Compute = (task: Computation, options: AbortOptions) => Promise<Uint8Array>

export interface FinalOptions extends AbortOptions {
  /** The nodes that can run the computation. Those that take part in BFT decisions are asked. */
  readonly peers: readonly NodeId[]
  /** This and `patienceMs` are as in `VerifyOptions` of `@mycelium/consensus`. */
  readonly timeoutMs?: number
  readonly patienceMs?: number
}

export interface FinalResult {
  readonly output: Uint8Array
  /** The certificate of the result, as `@mycelium/consensus` encodes it. */
  readonly certificate: Uint8Array
}

/** A signed archive of code that the network may have to approve. */
export interface ApprovalSubject {
  readonly kind: 'release' | 'component'
  readonly name: string
  /** The archive's id, in 64 hexadecimal digits. */
  readonly id: string
}

/**
 * Whether the network approves an archive. `unneeded`: the policy `upgrades` is `authority`.
 * `missing`: it is `quorum`, and no decision approves the archive. `unknown`: the network has a
 * decision log, and this node has not caught up with it.
 */
export type Approval = 'approved' | 'unneeded' | 'missing' | 'unknown'

/** The interface of the component that makes BFT decisions and scores the trust of nodes. */
export interface Judge {
  standingOf(node: NodeId): Standing
  /** Returns the value of a policy such as `tasks.liars`, or `undefined` if none was decided. */
  policy(name: string): string | undefined
  /** Returns all decided policies by name, without the approvals of archives. */
  policies?(): Readonly<Record<string, string>>
  /** Looks an archive up in this node's copy of the log. Returns `undefined` if it has no log. */
  approvalOf?(subject: ApprovalSubject): Approval | undefined
  /** Has enough deciding members compute the result that one is honest. It affects their trust. */
  verifyFinally(task: Computation, options: FinalOptions): Promise<FinalResult>
  /** Submits evidence, as `@mycelium/consensus` encodes it. Resolves when it has been decided. */
  report(evidence: Uint8Array, options?: AbortOptions): Promise<void>
}

/**
 * The {@link Judge} in every component's context. Reading starts and loads nothing; `verifyFinally`
 * and `report` start the judge's component.
 */
export interface Trust extends Judge {
  approvalOf?(subject: ApprovalSubject): Approval
  /** How this node computes results for `verifyFinally`. Set by the component that runs tasks. */
  compute: Compute | undefined
}
