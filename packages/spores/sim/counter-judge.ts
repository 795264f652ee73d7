/** Checks counters against the sum of their increments, and that no key expires early. */
import assert from 'node:assert/strict'
import type { Clock, MonotonicMs } from '@mycelium/interface'
import type { Coverage } from '@mycelium/simulator'
import type { ChangeBatch, Operation, OperationResult } from '../src/core/protocol/model.ts'
import type { TrueHistory } from './true-history.ts'
import { earliestEndOf } from './ttl-judge.ts'

/** The keys that get a TTL. Only an expiry deletes them. */
export const TIMED_PREFIX = 'timed/'

export class CounterJudge {
  readonly #clock: Clock
  readonly #coverage: Coverage
  /** The earliest true time at which each key may expire. */
  readonly #until = new Map<string, MonotonicMs>()

  constructor({ clock, coverage }: { readonly clock: Clock; readonly coverage: Coverage }) {
    this.#clock = clock
    this.#coverage = coverage
  }

  /** Records that a client is about to create a key with a TTL. */
  promised(key: string, ttlMs: number): void {
    this.#until.set(key, earliestEndOf(this.#clock.now(), ttlMs))
  }

  revised({ changes }: ChangeBatch): void {
    for (const { key, current } of changes) {
      const until = this.#until.get(key)
      if (current !== undefined || until === undefined) continue
      this.#coverage.hit('key expired')
      const now = this.#clock.now()
      assert.ok(now >= until, `${key} expired at ${now}, promised until ${until}`)
    }
  }

  /** Checks the result of an operation. `Judge` checks that a repetition has the same. */
  executed(history: TrueHistory, operation: Operation, result: OperationResult): void {
    if (operation.type !== 'increment' || result.type !== 'incremented') return
    if (!history.has(result.revision - 1n)) return
    const countAt = (revision: bigint): number =>
      Number(Buffer.from(history.valueAt(operation.key, revision)?.value ?? []).toString())
    const sum = countAt(result.revision - 1n) + operation.by
    assert.equal(result.value, sum, `the result of an increment of ${operation.key}`)
    assert.equal(countAt(result.revision), sum, `the value of ${operation.key}`)
  }
}
