/**
 * The decisions of a host that keeps a paused guest after a handover or the loss of its lease,
 * without I/O. The successor may fail before it resumes the guest, and this host then returns.
 */
import type { FencingEpoch } from '@mycelium/interface'
import { RECONNECT_MS } from '../../constants.ts'
import { RecordError } from '../../errors.ts'
import {
  claimAfter,
  type KnownLease,
  type LeaseConfig,
  type LeaseOperation,
  type LeaseResult,
  TRANSIENT_REFUSALS,
} from '../lease/lease-request.ts'
import { mayReturn } from '../lease/succession.ts'

/** The last three states are final. */
export type RegainState =
  | 'reading'
  /** It waits for the lease, which it gets if the successor fails without an update. */
  | 'requesting'
  | 'backing-off'
  | 'regained'
  /** The guest runs elsewhere, or has shut down. */
  | 'superseded'
  | 'failed'

export type RegainEffect<Lease> =
  | LeaseOperation
  /** Resume the guest here. `record` was committed with the grant. */
  | { readonly type: 'resume'; readonly lease: Lease; readonly record: Uint8Array }
  | { readonly type: 'discard' }
  | { readonly type: 'fail'; readonly error: Error }

export class RegainCore<Lease> {
  readonly #config: LeaseConfig
  readonly #epochs: readonly FencingEpoch[]
  #state: RegainState = 'reading'

  /** @param epochs - the leases under which this copy of the guest has run here */
  constructor(config: LeaseConfig, epochs: readonly FencingEpoch[]) {
    this.#config = config
    this.#epochs = epochs
  }

  get state(): RegainState {
    return this.#state
  }

  /** Returns the one effect of an input. The first input is `begin`. */
  step(input: { readonly type: 'begin' } | LeaseResult<Lease>): RegainEffect<Lease> {
    switch (input.type) {
      case 'begin':
      case 'delayed':
      case 'watched':
        return this.#enter('reading', { type: 'read' })
      case 'read':
        return this.#decide(input.view)
      case 'granted': {
        const { lease, claim } = input
        return this.#enter('regained', { type: 'resume', lease, record: claim.init.record })
      }
      case 'lease-error': {
        const { error } = input
        if (error.code === 'ERR_LEASE_CHANGED') return this.#enter('reading', { type: 'read' })
        return TRANSIENT_REFUSALS.has(error.code)
          ? this.#enter('backing-off', { type: 'delay', ms: RECONNECT_MS })
          : this.#enter('failed', { type: 'fail', error })
      }
    }
  }

  #decide(view: KnownLease): RegainEffect<Lease> {
    const { record } = view
    if (record === undefined) {
      const error = new RecordError('the record of the VM is not readable')
      return this.#enter('failed', { type: 'fail', error })
    }
    const last = { ...view, record }
    return mayReturn(last, { self: this.#config.self, epochs: this.#epochs })
      ? this.#enter('requesting', { type: 'acquire', claim: claimAfter(last, this.#config) })
      : this.#enter('superseded', { type: 'discard' })
  }

  #enter(state: RegainState, effect: RegainEffect<Lease>): RegainEffect<Lease> {
    this.#state = state
    return effect
  }
}
