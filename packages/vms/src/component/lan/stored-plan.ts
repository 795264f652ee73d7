import { ConflictError, type NodeContext, NotReadyError, UsageError } from '@mycelium/component'
import { createCrypto } from '@mycelium/identity'
import type { AbortOptions, KeyValue, Mutation } from '@mycelium/interface'
import { Mirror, readRecord, signRecord } from '@mycelium/spores'
import type { PrimaryState } from '@mycelium/spores/component'
import type { HousePlan, Refusal } from '../../core/lan/plan.ts'
import { HOUSE_KEY as key } from './commands.ts'
import { decodePlan, encodeRecord } from './store.ts'

/** In each round one of those who write at once gets through. */
const ATTEMPTS_MAX = 32

export interface DatedPlan {
  readonly plan: HousePlan
  /** When it was written: it grows with each change. */
  readonly at: number
}

const NO_PLAN: DatedPlan = { plan: { publications: [] }, at: 0 }

type Deps = Pick<NodeContext & PrimaryState, 'clock' | 'logger' | 'signer' | 'state' | 'network'>

/** The plan in the shared state. It is one record, so that no address or port is given twice. */
export class StoredPlan {
  readonly #deps: Deps
  readonly #crypto = createCrypto()

  constructor(deps: Deps) {
    this.#deps = deps
  }

  /** Tells each new plan. By one that cannot be read, nothing is published. */
  follow(changed: (plan: DatedPlan) => void): AsyncDisposable {
    const read = (stored: KeyValue | undefined): DatedPlan => {
      try {
        return this.#open(stored)
      } catch (error) {
        this.#deps.logger.log('warn', 'nothing is published', { error: String(error) })
        return NO_PLAN
      }
    }
    return new Mirror(this.#deps, { prefix: key, changed: (_, stored) => changed(read(stored)) })
  }

  async read(options: AbortOptions): Promise<DatedPlan> {
    return this.#open(await this.#deps.state.get(key, options))
  }

  /** Rejects `ERR_NODE_USAGE` or `ERR_NODE_CONFLICT` for a refusal, and as `transact`. */
  async change(
    change: (before: HousePlan) => Promise<HousePlan | Refusal>,
    options: AbortOptions,
  ): Promise<DatedPlan> {
    const { state, clock, signer, network } = this.#deps
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const stored = await state.get(key, options)
      const before = this.#open(stored)
      const plan = await change(before.plan)
      if ('problem' in plan) throw new (plan.isTaken ? ConflictError : UsageError)(plan.problem)
      const at = Math.max(Math.floor(clock.unixMs()), before.at + 1)
      const value = signRecord(signer, { network, key }, { at, content: encodeRecord(plan) })
      // Without the record the component ends.
      const isEmpty = plan.range === undefined && plan.publications.length === 0
      const success: Mutation[] = [
        isEmpty ? { type: 'delete', range: { key } } : { type: 'put', key, value },
      ]
      const compare = [{ key, modRevision: stored?.modRevision ?? 0n }]
      if ((await state.transact({ compare, success }, options)).succeeded) return { plan, at }
    }
    throw new NotReadyError('others change what is published all the time', { fix: 'try again' })
  }

  #open(stored: KeyValue | undefined): DatedPlan {
    if (stored === undefined) return NO_PLAN
    const { at, content } = readRecord(
      this.#crypto,
      { network: this.#deps.network, key },
      stored.value,
    )
    const plan = decodePlan(content)
    if (plan) return { plan, at }
    throw new NotReadyError('a newer version has written what is published', {
      fix: 'update this node',
    })
  }
}
