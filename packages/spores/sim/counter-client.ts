/** Increments a shared counter, and creates counters and other keys with a TTL. */
import assert from 'node:assert/strict'
import type { StoreOperation } from '../src/core/protocol/extensions.ts'
import { TIMED_PREFIX } from './counter-judge.ts'
import type { TtlClientDeps } from './ttl-client.ts'

const CALL_MS = 2_000
const THINK_MS_MAX = 150
const TTL_MS_MAX = 1_200

export class CounterClient {
  readonly #deps: TtlClientDeps
  #serial = 0

  constructor(deps: TtlClientDeps) {
    this.#deps = deps
    this.#later()
  }

  #later(): void {
    const { clock, random } = this.#deps.host
    clock.schedule(clock.now() + 1 + random.below(THINK_MS_MAX), () => this.#begin())
  }

  #begin(): void {
    const { host, judge, isOver } = this.#deps
    const { random, name, incarnation } = host
    if (isOver()) return
    const increment = { type: 'increment', by: random.below(9) - 3, atMs: 0 } as const
    if (random.below(2) === 0) return this.#execute([{ ...increment, key: 'counter' }])
    const key = `${TIMED_PREFIX}${name}/${incarnation}/${++this.#serial}`
    const ttlMs = 1 + random.below(TTL_MS_MAX)
    judge.counters.promised(key, ttlMs)
    const success = [{ type: 'put', key, value: Buffer.from('7') } as const]
    const transaction = { compare: [], success }
    const put = { type: 'timed-transact', transaction, ttlMs, atMs: 0 } as const
    const timed = { ...increment, key, ttlMs }
    this.#execute([random.below(2) === 0 ? put : timed, timed])
  }

  /** Executes operations one after another. */
  #execute([operation, ...rest]: readonly StoreOperation[]): void {
    const { host, caller, coverage } = this.#deps
    if (operation === undefined) return this.#later()
    caller.execute(operation, host.clock.now() + CALL_MS, (outcome) => {
      const isRefused = outcome.type === 'result' && outcome.result.type === 'refused'
      assert.ok(outcome.type !== 'failed' && !isRefused, `${operation.type} was refused`)
      coverage.hit(`${operation.type}: ${outcome.type}`)
      this.#execute(rest)
    })
  }
}
