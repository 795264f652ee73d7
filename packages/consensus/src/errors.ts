import type { NodeId } from '@mycelium/interface'
import { KnownError, messageOf } from '@mycelium/interface/errors'

/** Appends the message of the cause, because most programs print only the outermost error. */
const withCause = (message: string, options: ErrorOptions | undefined): string =>
  options?.cause === undefined ? message : `${message}: ${messageOf(options.cause)}`

/** The bytes are not the canonical encoding of the expected type, or exceed a limit. */
export class MalformedError extends KnownError<typeof MalformedError> {
  static readonly kind = { name: 'MalformedError', code: 'ERR_CONSENSUS_MALFORMED' } as const
}

/** A certificate or evidence does not prove what it claims. */
export class UnprovenError extends KnownError<typeof UnprovenError> {
  static readonly kind = { name: 'UnprovenError', code: 'ERR_CONSENSUS_UNPROVEN' } as const
}

/** The object was not started, or has stopped. `cause` is set if a failure stopped it. */
export class ConsensusClosedError extends KnownError<typeof ConsensusClosedError> {
  static readonly kind = { name: 'ConsensusClosedError', code: 'ERR_CONSENSUS_CLOSED' } as const

  constructor(options?: ErrorOptions, state = 'not started, or stopped') {
    super(withCause(state, options), options)
  }
}

/** Too many calls are pending. */
export class ConsensusBusyError extends KnownError<typeof ConsensusBusyError> {
  static readonly kind = { name: 'ConsensusBusyError', code: 'ERR_CONSENSUS_BUSY' } as const
}

/** Another change of the key was decided first, so this one never will be. */
export class SupersededError extends KnownError<typeof SupersededError> {
  static readonly kind = { name: 'SupersededError', code: 'ERR_CONSENSUS_SUPERSEDED' } as const

  constructor(key: string) {
    super(`another change of ${JSON.stringify(key)} came first: read it, then propose again`)
  }
}

/**
 * So many members rejected the change that the others cannot form a quorum. `cause` is set if this
 * node's `approve` threw.
 */
export class RejectedError extends KnownError<typeof RejectedError> {
  static readonly kind = { name: 'RejectedError', code: 'ERR_CONSENSUS_REJECTED' } as const
  readonly rejectedBy: readonly NodeId[]

  constructor(key: string, rejectedBy: readonly NodeId[], options?: ErrorOptions) {
    const message = `the change of ${JSON.stringify(key)} is rejected by ${rejectedBy.join(', ')}`
    super(withCause(message, options), options)
    this.rejectedBy = rejectedBy
  }
}

/** The change expired before this node saw a decision. */
export class ExpiredError extends KnownError<typeof ExpiredError> {
  static readonly kind = { name: 'ExpiredError', code: 'ERR_CONSENSUS_EXPIRED' } as const
}

/** A quorum signed a different state than this node has, so the node stops. */
export class DivergedError extends KnownError<typeof DivergedError> {
  static readonly kind = { name: 'DivergedError', code: 'ERR_CONSENSUS_DIVERGED' } as const

  constructor(height: number, options?: ErrorOptions) {
    const message =
      `a quorum has another state before height ${height} than this node: ` +
      'compare the versions of the members, and keep their directories as evidence of faults'
    super(withCause(message, options), options)
  }
}

/** The vote directory is in use, corrupt, from another log, or from a newer version. */
export class VoteFolderError extends KnownError<typeof VoteFolderError> {
  static readonly kind = { name: 'VoteFolderError', code: 'ERR_CONSENSUS_FOLDER' } as const
}

/** How far one worker got. */
export type WorkerOutcome = { readonly worker: NodeId } & (
  | { readonly type: 'silent' | 'committed' }
  /** `result` is the SHA-256 of the worker's output. */
  | { readonly type: 'opened'; readonly result: string }
  | { readonly type: 'failed' | 'cheated'; readonly code: string; readonly why: string }
)

/** Too few workers gave the same result in time. */
export class NoResultError extends KnownError<typeof NoResultError> {
  static readonly kind = { name: 'NoResultError', code: 'ERR_CONSENSUS_NO_RESULT' } as const
  readonly results: readonly WorkerOutcome[]

  constructor(equalMin: number, results: readonly WorkerOutcome[]) {
    const said = results.map((one) => {
      if (one.type === 'opened') return `${one.worker}: result ${one.result.slice(0, 8)}`
      return `${one.worker}: ${'why' in one ? one.why : one.type}`
    })
    super(`no result that ${equalMin} workers agree on (${said.join('; ')})`)
    this.results = results
  }
}
