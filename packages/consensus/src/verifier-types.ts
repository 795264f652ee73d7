import type { Signer } from '@mycelium/identity'
import type {
  AbortOptions,
  Clock,
  MessageTransport,
  NodeId,
  Random,
  Startable,
  TypedEvents,
} from '@mycelium/interface'
import type { VerifiedResult } from './core/results/asker.ts'
import type { Task } from './core/results/documents.ts'
import type { ResultEvidence } from './core/results/evidence.ts'

export interface VerifierDeps {
  readonly clock: Clock
  readonly random: Random
  /** With the key of `transport.self`. It signs as RFC 8032 says: the same in the same way. */
  readonly signer: Signer
  /** For libp2p: `fabric.transport('verifier')` of `@mycelium/fabric`. 32 KiB a message or more. */
  readonly transport: MessageTransport
  /**
   * Computes for others; without it this peer only asks. For one task it must give the same bytes
   * on every machine, or reject: this peer answers for them with its signature. The asker is told
   * `code` and `message` of a rejection.
   */
  readonly compute?: (task: Task, options: AbortOptions) => Promise<Uint8Array>
}

export interface VerifyOptions extends AbortOptions {
  /** The first 2t+1 are asked; this peer may be one. t+1 will do, as long as none of them fails. */
  readonly peers: readonly NodeId[]
  /** t: how many of those asked may lie, 0 to 15. @default 1 */
  readonly liarsMax?: number
  /** From when the workers are asked until it settles, up to 50 minutes. @default 60,000 */
  readonly timeoutMs?: number
  /**
   * How long the others are waited for when t+1 have answered; or twice as long as these took, if
   * that is more. Longer: slow honest workers still count; shorter: a silent one costs less.
   * @default 2,000
   */
  readonly patienceMs?: number
}

export interface VerifierEvents {
  /** A worker or an asker has signed what convicts it. */
  evidence: ResultEvidence
}

/** Asks some peers of any libp2p program: no members, no log. */
export interface Verifier extends Startable, TypedEvents<VerifierEvents> {
  /**
   * Resolves with what t+1 workers computed, each by itself. The input must not change before.
   * 64 calls, with 128 MiB of input, are open at a time; 1,024 more wait.
   *
   * Rejects `ERR_CONSENSUS_NO_RESULT` (too few agreed; `results` says who said what),
   * `ERR_CONSENSUS_BUSY`, `ERR_CONSENSUS_CLOSED`, or a `RangeError`.
   */
  verify(task: Task, options: VerifyOptions): Promise<VerifiedResult>
}
