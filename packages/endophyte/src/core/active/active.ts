/**
 * The decisions of an active host about its guest, without I/O: when it moves, shuts down or ends
 * here, and whether it is kept. `output-commit.ts` decides about its output.
 */
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { DEPARTURE_MS_MAX, GUARD_LEAD_MS, PROTECTED_CHECKS_MIN } from '../../constants.ts'
import { DiskError, GuestEndedError, NotMovedError, VmLeaseLostError } from '../../errors.ts'
import type {
  ActiveEffect,
  ActiveFacts,
  ActiveInput,
  ActiveState,
  EndEffect,
} from './active-steps.ts'
import { guardDeadline } from '../lease/lease-request.ts'

const STATE_AFTER = { transfer: 'handed-over', save: 'deposed' } as const

export class ActiveCore {
  readonly #vm: string
  #state: ActiveState = 'running'
  /** Set while the target of a move has the guest, and the record has yet to say so. */
  #departing: { readonly to: NodeId; readonly until: MonotonicMs } | undefined
  /** How many consecutive checks found the disk's files missing while a standby was in sync. */
  #protectedChecks = 0

  constructor(vm: string) {
    this.#vm = vm
  }

  get state(): ActiveState {
    return this.#state
  }

  /** True in the final states. */
  get isOver(): boolean {
    return this.#state !== 'running' && this.#state !== 'shutting-down'
  }

  /** Returns the time at which the core needs a `tick`. */
  nextDeadline(): MonotonicMs | undefined {
    return this.#departing?.until
  }

  /** Returns the effects of an input, which must be performed in order. */
  step(input: ActiveInput, facts: ActiveFacts): ActiveEffect[] {
    return [...this.#apply(input, facts), ...this.#depart(facts)]
  }

  #apply(input: ActiveInput, facts: ActiveFacts): ActiveEffect[] {
    switch (input.type) {
      case 'paused':
        // The record is updated while the checkpoint is in flight, which adds no downtime.
        return [{ type: 'protect', input: { type: 'depart', departure: input.departure } }]
      case 'arrived':
        this.#departing = { to: input.to, until: facts.now + DEPARTURE_MS_MAX }
        return []
      case 'not-arrived':
        return this.#stay(input.error)
      case 'tick':
        return []
      case 'shut-down':
        return this.#beginShutdown(facts.hasDisk)
      case 'powered-off':
        // A final checkpoint gives the standbys the guest's last writes, so that it can boot there.
        return this.#beginShutdown(facts.hasDisk && isProtected(facts))
      case 'captured-last':
        return recordShutdown(input.isCaptured)
      case 'stopped':
        return this.#end(new GuestEndedError('the guest has shut down'))
      case 'lease-lost': {
        // Under a lease that lasts, the successor may fail before it runs the guest.
        const mayReturn = facts.lease.lasts === true && this.#state === 'running'
        return this.#end(this.#leaseLost(facts), mayReturn ? { type: 'save' } : undefined)
      }
      case 'disk-broken':
        return this.#endByDisk(input.cause)
      // Without a standby the guest keeps running: its memory or its open disk is the only copy.
      case 'disk-error':
        if (isProtected(facts)) return this.#endByDisk(input.cause)
        return [{ type: 'show-disk-error', cause: input.cause }]
      case 'disk-hung':
        // A standby must not resume a guest that is being shut down, and a move ends by itself.
        if (this.#state !== 'running' || this.#departing !== undefined) return []
        return this.#end(new DiskError('the disk of the guest hangs here, so a standby takes over'))
      case 'disk-missing':
        this.#protectedChecks = isProtected(facts) ? this.#protectedChecks + 1 : 0
        return this.#protectedChecks >= PROTECTED_CHECKS_MIN ? this.#end(input.error) : []
      case 'qemu-hung':
        // A hung QEMU yields no final checkpoint.
        if (this.#state === 'shutting-down') return recordShutdown(false)
        return isProtected(facts) ? this.#end(input.error) : []
      case 'failed':
        return this.#end(isFenced(facts) ? this.#leaseLost(facts) : input.error)
      case 'end':
        return this.#end(input.reason)
    }
  }

  /** Hands the guest over once the record has the departure, and still names the target. */
  #depart({ now, hasDeparted, inSync }: ActiveFacts): ActiveEffect[] {
    if (this.#departing === undefined) return []
    const { to, until } = this.#departing
    // A transfer could overtake the record of a shutdown, and the guest would then run on.
    if (this.#state !== 'running') {
      return this.#stay(new NotMovedError(`the guest has ended during its move to ${to}`))
    }
    if (hasDeparted && inSync.includes(to)) {
      this.#departing = undefined
      return this.#end(new GuestEndedError(`the guest was moved to ${to}`), {
        type: 'transfer',
        to,
      })
    }
    if (!hasDeparted && now < until) return []
    return this.#stay(new NotMovedError(`the move to ${to} was not recorded in the lease in time`))
  }

  #stay(error: Error): ActiveEffect[] {
    this.#departing = undefined
    return [
      { type: 'protect', input: { type: 'stay' } },
      { type: 'stay', error },
    ]
  }

  #beginShutdown(hasFinalCheckpoint: boolean): ActiveEffect[] {
    if (this.#state !== 'running') return []
    this.#state = 'shutting-down'
    return hasFinalCheckpoint ? [{ type: 'capture-last' }] : recordShutdown(false)
  }

  #end(reason: Error | undefined, first?: EndEffect['first']): ActiveEffect[] {
    if (this.isOver) return []
    this.#state = first ? STATE_AFTER[first.type] : 'ended'
    return [{ type: 'end', reason, ...(first && { first }) }]
  }

  #endByDisk(cause: unknown): ActiveEffect[] {
    const message = `the disk of the guest fails here: ${messageOf(cause)}`
    return this.#end(new DiskError(message, { cause }))
  }

  #leaseLost({ lease }: ActiveFacts): VmLeaseLostError {
    const text = `lease ${lease.epoch} on ${this.#vm} is lost: the guest was stopped`
    return new VmLeaseLostError(text, { cause: lease.lost.reason })
  }
}

/** Returns true if another host could take over. */
function isProtected({ inSync, connected }: ActiveFacts): boolean {
  return inSync.some((id) => connected.includes(id))
}

/** Returns true if the lease is lost, or so near its end that the guard has killed QEMU. */
function isFenced({ lease, now }: ActiveFacts): boolean {
  return lease.lost.aborted || now >= (guardDeadline(lease) ?? Infinity) - GUARD_LEAD_MS
}

/**
 * Records that the guest has stopped, so that no standby resumes it. The guest may run until the
 * record is committed, but none of its further output is released.
 */
function recordShutdown(isCaptured: boolean): ActiveEffect[] {
  return [{ type: 'end-checkpoints' }, { type: 'protect', input: { type: 'shutdown', isCaptured } }]
}
