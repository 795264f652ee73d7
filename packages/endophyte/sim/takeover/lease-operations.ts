/** Performs the lease operations of the real cores against the simulated grantor. */
import type { NodeId } from '@mycelium/interface'
import type { LeaseRefusal } from '@mycelium/lease/core'
import type {
  KnownLease,
  LeaseClaim,
  LeaseOperation,
  LeaseResult,
} from '../../src/core/lease/lease-request.ts'
import { decodeVmRecord, type VmRecord } from '../../src/core/vm-record.ts'
import { after } from './events.ts'
import type { Host } from './host-types.ts'
import type { Lease } from './lease-client.ts'

const WATCH_MS = 20

const ERROR_CODES: Readonly<Record<LeaseRefusal, string>> = {
  changed: 'ERR_LEASE_CHANGED',
  doubt: 'ERR_LEASE_OUTCOME_UNKNOWN',
  full: 'ERR_LEASE_FULL',
  held: 'ERR_LEASE_HELD',
  lost: 'ERR_LEASE_LOST',
  unavailable: 'ERR_LEASE_UNAVAILABLE',
}

/** Hides the target of a move from a released host, or shows it again. No source stays for it. */
function masked(record: VmRecord): VmRecord {
  const { departure } = record
  if (departure?.to === undefined) return record
  const to = departure.to.startsWith('~') ? departure.to.slice(1) : `~${departure.to}`
  return { ...record, departure: { ...departure, to: to as NodeId, isStaying: false } }
}

/** Returns a view as a host reads it. A released host drops the fields that it does not know. */
export function viewFor({ isReleased }: Host, view: KnownLease): KnownLease {
  if (!isReleased || view.record === undefined) return view
  const { isLasting: _, formerEpoch: __, takenOverAt: ___, ...older } = view.record
  return { ...view, record: masked(older) }
}

export class LeaseOperations {
  readonly #host: Host
  readonly #answer: (result: LeaseResult<Lease>) => void
  /** The running operation, which ends the work that it has begun if it is cancelled. */
  #running: { cancel?: () => void } | undefined

  constructor(host: Host, answer: (result: LeaseResult<Lease>) => void) {
    this.#host = host
    this.#answer = answer
  }

  cancel(): void {
    const running = this.#running
    this.#running = undefined
    running?.cancel?.()
  }

  start(operation: LeaseOperation): void {
    const host = this.#host
    this.cancel()
    const running: { cancel?: () => void } = {}
    this.#running = running
    const answer = (result: LeaseResult<Lease>): void => {
      if (this.#running !== running) return
      this.#running = undefined
      this.#answer(result)
    }
    switch (operation.type) {
      case 'read':
        return host.leases.read((view) => answer({ type: 'read', view: viewFor(host, view) }))
      case 'await-change': {
        const until = host.clock.now() + operation.withinMs
        return this.#awaitChange(operation.version, until, (hasChanged) => {
          answer({ type: 'watched', hasChanged })
        })
      }
      case 'acquire': {
        const lease = this.#acquire(operation.claim, answer)
        running.cancel = () => lease.step({ type: 'abandon' })
        return
      }
      case 'delay':
        return void after(host.clock, operation.ms, () => answer({ type: 'delayed' }))
    }
  }

  #awaitChange(version: bigint, until: number, answer: (hasChanged: boolean) => void): void {
    const { clock, leases, scenario } = this.#host
    after(clock, WATCH_MS, () => {
      const { lastGrant } = scenario.grantor
      if (leases.isUp && lastGrant.version > version) answer(true)
      else if ((leases.isUp && lastGrant.holder === undefined) || clock.now() >= until)
        answer(false)
      else this.#awaitChange(version, until, answer)
    })
  }

  #acquire(claim: LeaseClaim, answer: (result: LeaseResult<Lease>) => void): Lease {
    const { leases, isReleased } = this.#host
    const { expectVersion, lasts = false, seize = false, acceptsTransfer = false } = claim.init
    const record = decodeVmRecord(claim.init.record)
    return leases.acquire({
      ...{ expectVersion, lasts, seize, acceptsTransfer },
      record: isReleased ? masked(record) : record,
      mayDiscard: isReleased,
      granted: (lease) => answer({ type: 'granted', claim, lease }),
      refused: (why) => {
        answer({
          type: 'lease-error',
          error: { name: 'Error', message: why, code: ERROR_CODES[why] },
        })
      },
    })
  }
}
