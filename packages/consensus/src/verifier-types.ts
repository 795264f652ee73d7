import type { Signer } from '@mycelium/identity'
import type {
  AbortOptions,
  Clock,
  Defaulted,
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
  /** A signer with the key of `transport.self`. It must be deterministic, as RFC 8032 specifies. */
  readonly signer: Signer
  /**
   * A transport for messages of 32 KiB or more. For libp2p, use the service `peerTransport`, or
   * `fabric.transport('verifier')` of `@mycelium/fabric`.
   */
  readonly transport: MessageTransport
  /**
   * Computes tasks for other peers; without it, this peer only makes requests. It must return the
   * same bytes for a task on every machine, or reject, because this peer signs the result. The
   * requester gets the `code` and `message` of a rejection.
   */
  readonly compute?: (task: Task, options: AbortOptions) => Promise<Uint8Array>
}

/** The part of a `MessageTransport` that this package uses: messages, but no requests. */
export type OneWayTransport = Omit<MessageTransport, 'request' | 'handle'>

/** A `PrivateKey` of libp2p. Its type must be Ed25519. */
export interface Libp2pKey {
  readonly type: string
  readonly raw: Uint8Array
  readonly publicKey: unknown
}

/** Dependencies as a factory takes them. `signer` may be the private key of a libp2p host. */
export type PeerArguments<Deps> = Omit<Defaulted<Deps>, 'signer' | 'transport'> & {
  readonly signer: Signer | Libp2pKey
  readonly transport: MessageTransport | OneWayTransport
}

/** Dependencies as the implementation gets them. */
export type Resolved<Deps> = Omit<Deps, 'transport'> & { readonly transport: OneWayTransport }

export interface VerifyOptions extends AbortOptions {
  /**
   * The candidate workers, which may include this peer. The first 2t+1 are asked. t+1 are enough if
   * none of them fails.
   */
  readonly peers: readonly NodeId[]
  /**
   * t, the number of Byzantine workers to tolerate, from 0 to 15.
   * @default 1
   */
  readonly liarsMax?: number
  /**
   * The timeout from when the workers are asked, up to 50 minutes.
   * @default 60,000
   */
  readonly timeoutMs?: number
  /**
   * How long to wait for the others once t+1 have responded, or twice as long as those took if that
   * is more. With a longer wait, slow honest workers still count. With a shorter one, a silent
   * worker costs less.
   * @default 2,000
   */
  readonly patienceMs?: number
}

export interface VerifierEvents {
  /** A worker or a requester has signed proof of its own Byzantine fault. */
  evidence: ResultEvidence
}

/** Verifies computations on the peers of any libp2p program, without members or a log. */
export interface Verifier extends Startable, TypedEvents<VerifierEvents> {
  /**
   * Resolves with the result that t+1 workers computed independently. Do not modify the input until
   * then. Up to 64 calls with 128 MiB of input run at a time, and 1,024 more can wait.
   *
   * Rejects with `ERR_CONSENSUS_NO_RESULT` (too few agreed; `results` has each worker's outcome),
   * `ERR_CONSENSUS_BUSY`, `ERR_CONSENSUS_CLOSED`, or a `RangeError`.
   */
  verify(task: Task, options: VerifyOptions): Promise<VerifiedResult>
}
