/** Rate-limits and audits the attempts to log in at this node. */
import { ConflictError, ForbiddenError } from '@mycelium/component'
import { AttemptLimit } from '../../core/attempt-limit.ts'
import type { Context } from '../context.ts'

/** A name recovers faster than an address, so that one address cannot lock a person out. */
const ADDRESS_RATE = { burst: 5, intervalMs: 60_000 }
const NAME_RATE = { burst: 20, intervalMs: 20_000 }
/** The most attempts at once. Each may occupy one of Node's four worker threads. */
const RUNNING_MAX = 2

interface Source {
  readonly address: string
  /** The person whose password is tried. */
  readonly name?: string
}

export class Attempts {
  readonly #context: Context
  readonly #ofAddresses = new AttemptLimit(ADDRESS_RATE)
  readonly #ofNames = new AttemptLimit(NAME_RATE)
  #running = 0

  constructor(context: Context) {
    this.#context = context
  }

  /** Runs an attempt if the limits allow it. It has failed if it throws a `ForbiddenError`. */
  async run<Result>({ address, name }: Source, attempt: () => Promise<Result>): Promise<Result> {
    const { clock, audit, askState } = this.#context
    const buckets: [AttemptLimit, string][] = [[this.#ofAddresses, address]]
    if (name !== undefined) buckets.push([this.#ofNames, name])
    const waitMs = Math.max(...buckets.map(([limit, key]) => limit.waitMs(key, clock.now())))
    if (waitMs > 0 || this.#running >= RUNNING_MAX) {
      const seconds = Math.ceil(waitMs / 1_000) || 1
      throw new ConflictError(`there were too many attempts: try again in ${seconds} s`)
    }
    for (const [limit, key] of buckets) limit.charge(key, clock.now())
    this.#running++
    let hasFailed = false
    try {
      return await askState(attempt)
    } catch (error) {
      if (error instanceof ForbiddenError) {
        hasFailed = true
        audit.append({ event: 'access:refused', address, reason: error.message, isStranger: true })
      }
      throw error
    } finally {
      this.#running--
      if (!hasFailed) for (const [limit, key] of buckets) limit.refund(key)
    }
  }
}
